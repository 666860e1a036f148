import { agreedUidOf } from '../../api/index.ts';
import { cappedWeights, isMajority, quorumWeight, ratedWeightOf, weightOf } from '../../network/trust/index.ts';
import { isDistrusted, isFresh } from '../reports/received-report.ts';
import type { Learner, RecentReport, Reported } from './world.ts';

/** The votes on versions of a model. */
export interface ReportingVotes {
  readonly voters: number;
  /** Number of voters that are needed to certify a version. */
  readonly neededVoters: number;
  /** Stake of all voters. */
  readonly total: number;
  /** Stake of the validators that are reporting on the model. */
  readonly reporting: number;
  /** Whether these are enough to certify a version, if there are enough voters. */
  readonly isEnough: boolean;
  /** Present if they have the quorum of the stake, but not the majority by their factors. */
  readonly withoutMajority?: {
    /** Their share of stake times factor, in percent. */
    readonly percent: number;
    /** Names of the others, those with the most weight first. */
    readonly missing: readonly string[];
  };
}

interface Weighted {
  readonly weight: number;
}

const sum = (of: readonly Weighted[]): number => of.reduce((all, { weight }) => all + weight, 0);

/** @param reports of the validators that are reporting on the model */
export function reportingVotes({ model, learners, now }: Reported, reports: readonly RecentReport[]): ReportingVotes {
  const staying = learners.filter(({ leaving, stopped }) => !leaving && stopped !== true);
  const { minimumVoters, quorum } = model.spec.versions;
  const [total, reporting] = [sum(staying), sum(reports)];
  // In a joint network the seats of all owners certify. The Network says whether they can.
  if (agreedUidOf(model) !== undefined)
    return { voters: staying.length, neededVoters: 1, total, reporting, isEnough: reports.length > 0 };
  // Certificates count capped weights.
  const capped = cappedWeights(staying);
  const cap = capped.reduce((most, { weight }) => Math.max(most, weight), 0);
  const reportingWeight = weightOf(reports.map(({ weight }) => ({ weight: Math.min(weight, cap) })));
  const hasQuorum = reportingWeight >= quorumWeight(weightOf(capped), quorum);
  const withoutMajority = hasQuorum ? lackOfMajority(capped, reports, now) : undefined;
  return {
    voters: staying.length,
    neededVoters: Math.max(1, minimumVoters),
    total,
    reporting,
    isEnough: hasQuorum && withoutMajority === undefined,
    ...(withoutMajority && { withoutMajority }),
  };
}

function lackOfMajority(
  voters: readonly Learner[],
  reports: readonly RecentReport[],
  now: number,
): ReportingVotes['withoutMajority'] {
  const names = new Set(reports.map(({ node }) => node));
  // The reports of a distrusted validator are ignored, but its votes count.
  const isPresent = ({ node, received }: Learner) =>
    names.has(node) || (isFresh(received, now) && isDistrusted(received));
  const present = voters.filter(isPresent);
  if (voters.length === 0 || isMajority(present, voters)) return undefined;
  return {
    percent: Number((100n * ratedWeightOf(present)) / ratedWeightOf(voters)),
    missing: voters
      .filter((one) => !isPresent(one))
      .sort((a, b) => Number(ratedWeightOf([b]) - ratedWeightOf([a])))
      .map(({ node }) => node),
  };
}
