import { agreedUidOf } from '../../api/index.ts';
import { cappedWeights, quorumWeight, weightOf } from '../../trust/index.ts';
import type { Model } from '../kinds.ts';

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
}

interface Weighted {
  readonly weight: number;
}

const sum = (of: readonly Weighted[]): number => of.reduce((all, { weight }) => all + weight, 0);

/**
 * @param learners all validators of the model's network
 * @param reports of those that are reporting on the model
 */
export function reportingVotes(
  {
    model,
    learners,
  }: {
    readonly model: Model;
    readonly learners: readonly (Weighted & { readonly leaving: boolean; readonly stopped?: boolean })[];
  },
  reports: readonly Weighted[],
): ReportingVotes {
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
  return {
    voters: staying.length,
    neededVoters: Math.max(1, minimumVoters),
    total,
    reporting,
    isEnough: reportingWeight >= quorumWeight(weightOf(capped), quorum),
  };
}
