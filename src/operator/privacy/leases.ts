import { hasCommonRounds, type ModelSpec, type Privacy, settingsOf } from '../../api/index.ts';
import { termsOf } from '../../ml/learning/privacy/budget.ts';
import { MAX_LEASES, type PrivacyLedger } from '../../network/membership/index.ts';
import type { LeaseReport, ModelReport } from '../../network/overlay/index.ts';
import type { Model } from '../kinds.ts';
import type { CharterPart } from '../network/part.ts';
import type { NewReport } from '../reports/validator-reports.ts';
import type { Standing } from './admission.ts';
import { type Ledger, type PrivateModel, planEntries, withSteps } from './ledger.ts';

/** A validator gets its share of the budget in this many leases. More lose fewer steps in a restart, but need more charters. */
const LEASES_PER_VALIDATOR = 8;

type Leases = PrivacyLedger['leases'];

/** What is known of the budget of one model. */
export interface LeaseWorld {
  readonly privacy: Privacy;
  /** With code or common rounds: the steps of a round. Validators then get whole rounds, and divide the rest. */
  readonly roundSteps?: number | undefined;
  /** In the last charter. */
  readonly recorded: PrivacyLedger | undefined;
  /** In the status of the Model, which outlasts the charter. */
  readonly spentInStatus: number;
  /** False if the rows have no budget left for this Model, or there is no ledger to record steps in. Default: true. */
  readonly isAdmitted?: boolean;
  /** One for each running validator of this cluster: its recent report on the model, if there is one. */
  readonly reports: readonly (Pick<ModelReport, 'privacy' | 'problem'> | undefined)[];
}

/**
 * Leases steps of DP-SGD to validators that are running out. Steps are numbered, and each number is leased once. Pure.
 *
 * Guarantees
 * - A step counts as spent in the charter that leases it, and that charter is stored before it is sent. The ledger of the namespace
 *   has the step before that. Nothing is ever given back.
 * - The count is the highest of the charter, the status, and what validators have seen. One of them is enough to keep it.
 * - All validators share the budget, since nobody knows whether their files have rows in common.
 */
export function planLeases(world: LeaseWorld): PrivacyLedger {
  const { privacy, roundSteps, recorded, spentInStatus, reports, isAdmitted = true } = world;
  const { steps } = privacy;
  const terms = termsOf(privacy);
  // The API server refuses such a change, but an agreement between owners could make it.
  if (recorded !== undefined && recorded.terms !== terms) return { terms, spent: steps, leases: [] };
  const ready = reports.flatMap((report) => report?.privacy ?? []);
  let spent = Math.min(steps, Math.max(recorded?.spent ?? 0, spentInStatus, ...ready.map(({ seen }) => seen)));
  const before = recorded?.leases ?? [];
  // The first validator to read its data must not use up the budget alone.
  const isLoading = reports.some((report) => report !== undefined && (report.privacy ?? report.problem) === undefined);
  if (!isAdmitted || isLoading || 2 * ready.length <= reports.length) return { terms, spent, leases: before };

  const unit = roundSteps ?? 1;
  const share = Math.ceil(steps / reports.length);
  const usual = Math.min(share, unit * Math.ceil(share / (LEASES_PER_VALIDATOR * unit)));
  const onTheWay = before.filter(({ holder, to }) => ready.some((one) => one.holder === holder && one.seen < to));
  const due = ready.filter(({ holder, left }) => 2 * left <= usual && !hasLease(onTheWay, holder));
  const { takers, kept } =
    roundSteps === undefined ? { takers: due, kept: onTheWay } : together({ ready, due, before, onTheWay, usual });
  const leases = [...kept];
  for (const { holder } of takers) {
    if (spent === steps || leases.length === MAX_LEASES) break;
    if (hasLease(leases, holder)) continue;
    // The rest of the budget is divided among all without a lease, also those whose reports come later. Of 430 steps,
    // three get 144, 143 and 143. With 170, 170 and 90, the third would miss the last rounds.
    const lacking = ready.filter((one) => !hasLease(leases, one.holder)).length;
    const size = roundSteps === undefined ? usual : Math.min(usual, Math.ceil((steps - spent) / lacking));
    const to = Math.min(steps, spent + size);
    leases.push({ holder, from: spent, to });
    spent = to;
  }
  return { terms, spent, leases: leases.length === kept.length ? before : leases };
}

const hasLease = (leases: Leases, holder: string): boolean => leases.some((lease) => lease.holder === holder);

interface Demand {
  readonly ready: readonly LeaseReport[];
  /** Those that are running out. */
  readonly due: readonly LeaseReport[];
  readonly before: Leases;
  readonly onTheWay: Leases;
  readonly usual: number;
}

/**
 * Validators that train in rounds get their leases at the same time, or the one that reports first would train the last round alone. One that has
 * missed the last leases gets its own first.
 */
function together({ ready, due, before, onTheWay, usual }: Demand): {
  readonly takers: readonly LeaseReport[];
  readonly kept: Leases;
} {
  const late = due.filter(({ holder }) => !hasLease(before, holder));
  const present = before.filter(({ holder }) => ready.some((one) => one.holder === holder));
  if (late.length > 0) return { takers: late, kept: present };
  const isTime = due.length > 0 && onTheWay.length === 0;
  return { takers: isTime ? ready.filter(({ left }) => left <= usual) : [], kept: [] };
}

/** A lease that ends within a round would shorten it, so that owners spend equal budgets in different numbers of rounds. */
function roundStepsOf(spec: ModelSpec): number | undefined {
  if (spec.code === undefined && !hasCommonRounds(spec)) return undefined;
  return settingsOf(spec).localSteps;
}

export interface LeasesOptions {
  /** The Models of the network. */
  readonly objects: readonly Model[];
  readonly ledger: Ledger | undefined;
  /** Those of them that are private. */
  readonly own: readonly PrivateModel[];
  readonly standings: ReadonlyMap<string, Standing>;
  /** See LeaseWorld.reports. */
  readonly reportsOn: (uid: string) => LeaseWorld['reports'];
}

/** Adds the leases to each model with `learning.privacy`, and records their steps in the ledger first. */
export const leasesPart = ({ objects, ledger, own, standings, reportsOn }: LeasesOptions): CharterPart => ({
  content(content, { newest }) {
    const models = content.models.map((model) => {
      const { privacy } = model.spec.learning;
      if (privacy === undefined) return model;
      const shown = objects.find(({ metadata }) => metadata.name === model.name)?.status?.privacy?.spentSteps ?? 0;
      const recorded = newest.find(({ uid }) => uid === model.uid)?.privacy;
      // The spec of an agreed Model follows its agreement a moment later.
      const known = own.find((one) => one.uid === model.uid && termsOf(one.privacy) === termsOf(privacy));
      const leases = planLeases({
        privacy,
        roundSteps: roundStepsOf(model.spec),
        recorded,
        // The ledger is ahead of the charter for a moment, which must not use up the steps of a lease.
        spentInStatus: recorded === undefined ? Math.max(shown, known?.entry.steps ?? 0) : shown,
        isAdmitted: ledger !== undefined && known !== undefined && standings.get(known.key)?.refusal === undefined,
        reports: reportsOn(model.uid),
      });
      return { ...model, privacy: { ...leases, ...(model.spec.code && { shown }) } };
    });
    return { ...content, models };
  },
  beforeRecording({ models }) {
    const spent = own.map((one) => withSteps(one, models.find(({ uid }) => uid === one.uid)?.privacy?.spent ?? 0));
    return ledger === undefined ? [] : planEntries(ledger, spent);
  },
});

/** Whether a validator waits for steps of `learning.privacy`, or is using them up. */
export function mayNeedLease({ report, before, reports: { charter } }: NewReport): boolean {
  return report.models.some(({ uid, privacy: lease }) => {
    const model = lease && charter.models.find((one) => one.uid === uid);
    if (lease === undefined || (model?.privacy?.spent ?? 0) >= (model?.spec.learning.privacy?.steps ?? 0)) return false;
    return lease.left === 0 || lease.left !== before?.models.find((one) => one.uid === uid)?.privacy?.left;
  });
}
