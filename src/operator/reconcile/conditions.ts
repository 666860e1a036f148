import { type Condition, REASONS, type Reason, UNTRAINABLE, type Verdict, withCondition } from '../../api/index.ts';
import { timeText } from './time-text.ts';

/** A condition without times and generation. */
export type Judgement = Omit<Verdict, 'observedGeneration' | 'reason'> & { readonly reason: Reason };

export const yes = (type: string, reason: Reason, message: string): Judgement => ({
  type,
  status: 'True',
  reason,
  message,
});
export const no = (type: string, reason: Reason, message: string): Judgement => ({
  type,
  status: 'False',
  reason,
  message,
});
export const unknown = (type: string, reason: Reason, message: string): Judgement => ({
  type,
  status: 'Unknown',
  reason,
  message,
});

/** The list of conditions, updated for this generation of the object. @param now unix ms */
export function judged(
  before: readonly Condition[] | undefined,
  judgements: readonly Judgement[],
  generation: number | undefined,
  now: number,
): Condition[] {
  const at = timeText(now);
  const list = judgements.reduce<readonly Condition[]>(
    (conditions, judgement) =>
      withCondition(
        conditions,
        { ...judgement, ...(generation === undefined ? {} : { observedGeneration: generation }) },
        at,
      ),
    before ?? [],
  );
  return [...list];
}

/** Reasons that need a user: nothing improves until the spec, a Secret or the cluster is changed. */
const STALLED: ReadonlySet<string> = new Set<Reason>([
  REASONS.KeyMissing,
  REASONS.KeyMalformed,
  REASONS.KeyInUse,
  REASONS.KeyRevoked,
  REASONS.NameTaken,
  REASONS.SpecInvalid,
  REASONS.Paused,
  REASONS.Forbidden,
  REASONS.ImagePullFailed,
  REASONS.VolumeFull,
  REASONS.NoGpuFree,
  ...UNTRAINABLE,
  REASONS.CapacityExceeded,
  REASONS.UpgradePaused,
  REASONS.UpgradeRolledBack,
]);

/**
 * Conditions Reconciling and Stalled (kstatus), which follow from Ready. They tell `kubectl wait`, Helm and Argo CD whether to go
 * on waiting.
 */
export function kstatusOf(ready: Judgement): readonly Judgement[] {
  const stalled = ready.status !== 'True' && STALLED.has(ready.reason);
  const reconciling = ready.status !== 'True' && !stalled && ready.reason !== REASONS.ScaledToZero;
  return [
    reconciling
      ? yes('Reconciling', ready.reason, ready.message)
      : no('Reconciling', stalled ? ready.reason : REASONS.Reconciled, ''),
    stalled ? yes('Stalled', ready.reason, ready.message) : no('Stalled', REASONS.Reconciled, ''),
  ];
}
