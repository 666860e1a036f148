import { hasCommonRounds, type ModelSpec, type Privacy, settingsOf } from '../../api/index.ts';
import { termsOf } from '../../ml/learning/privacy/budget.ts';
import { MAX_LEASES, type PrivacyLedger } from '../../network/membership/index.ts';
import type { LeaseReport, ModelReport } from '../../network/overlay/index.ts';
import type { Model } from '../kinds.ts';
import type { CharterPart } from '../network/part.ts';
import type { NewReport } from '../reports/validator-reports.ts';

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
  /** One for each running validator of this cluster: its recent report on the model, if there is one. */
  readonly reports: readonly (Pick<ModelReport, 'privacy' | 'problem'> | undefined)[];
}

/**
 * Leases steps of DP-SGD to validators that are running out. Steps are numbered, and each number is leased once. Pure.
 *
 * Guarantees
 * - A step counts as spent in the charter that leases it, and that charter is stored before it is sent. Nothing is ever given back.
 * - The count is the highest of the charter, the status, and what validators have seen. One of them is enough to keep it.
 * - All validators share the budget, since nobody knows whether their files have rows in common.
 */
export function planLeases({ privacy, roundSteps, recorded, spentInStatus, reports }: LeaseWorld): PrivacyLedger {
  const { steps } = privacy;
  const terms = termsOf(privacy);
  // The API server refuses such a change, but an agreement between owners could make it.
  if (recorded !== undefined && recorded.terms !== terms) return { terms, spent: steps, leases: [] };
  const ready = reports.flatMap((report) => report?.privacy ?? []);
  let spent = Math.min(steps, Math.max(recorded?.spent ?? 0, spentInStatus, ...ready.map(({ seen }) => seen)));
  const before = recorded?.leases ?? [];
  // The first validator to read its data must not use up the budget alone.
  const isLoading = reports.some((report) => report !== undefined && (report.privacy ?? report.problem) === undefined);
  if (isLoading || 2 * ready.length <= reports.length) return { terms, spent, leases: before };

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

/** Adds a ledger to each model with `learning.privacy`. @param reportsOn see LeaseWorld.reports */
export const leasesPart = (
  objects: readonly Model[],
  reportsOn: (uid: string) => LeaseWorld['reports'],
): CharterPart => ({
  content(content, { newest }) {
    const models = content.models.map((model) => {
      const { privacy } = model.spec.learning;
      if (privacy === undefined) return model;
      const spentInStatus =
        objects.find(({ metadata }) => metadata.name === model.name)?.status?.privacy?.spentSteps ?? 0;
      const ledger = planLeases({
        privacy,
        roundSteps: roundStepsOf(model.spec),
        recorded: newest.find(({ uid }) => uid === model.uid)?.privacy,
        spentInStatus,
        reports: reportsOn(model.uid),
      });
      return { ...model, privacy: { ...ledger, ...(model.spec.code && { shown: spentInStatus }) } };
    });
    return { ...content, models };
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
