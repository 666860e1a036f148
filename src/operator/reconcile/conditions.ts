import { type Condition, REASONS, type Reason, UNTRAINABLE, type Verdict, withCondition } from '../../api/index.ts';
import { timeText } from './time-text.ts';

/** The schema of a condition allows no more. */
const MAX_MESSAGE_LENGTH = 4096;

/** A condition without times and generation. */
export type DesiredCondition = Omit<Verdict, 'observedGeneration' | 'reason'> & { readonly reason: Reason };

const withStatus =
  (status: DesiredCondition['status']) =>
  (type: string, reason: Reason, message: string): DesiredCondition => ({ type, status, reason, message });

export const trueCondition = withStatus('True');
export const falseCondition = withStatus('False');
export const unknownCondition = withStatus('Unknown');

/** Messages quote the specs and files of buyers and other owners. Those must neither steer a terminal nor make a status invalid. */
const shown = (message: string): string =>
  message
    .slice(0, MAX_MESSAGE_LENGTH)
    .toWellFormed()
    .replace(/(?!\n)[\p{Cc}\p{Cf}]/gu, ' ');

/** The list of conditions, updated for this generation of the object. @param now unix ms */
export function updateConditions(
  before: readonly Condition[] | undefined,
  desiredConditions: readonly DesiredCondition[],
  generation: number | undefined,
  now: number,
): Condition[] {
  const at = timeText(now);
  const list = desiredConditions.reduce<readonly Condition[]>(
    (conditions, desired) =>
      withCondition(
        conditions,
        {
          ...desired,
          message: shown(desired.message),
          ...(generation === undefined ? {} : { observedGeneration: generation }),
        },
        at,
      ),
    before ?? [],
  );
  return [...list];
}

/** Reasons that need a user: nothing improves until the spec, a Secret or the cluster is changed. */
const STALLED: ReadonlySet<string> = new Set<Reason>([
  REASONS.NotReproduced,
  REASONS.ServingFailed,
  REASONS.KeyMissing,
  REASONS.KeyMalformed,
  REASONS.KeyInUse,
  REASONS.KeyRevoked,
  REASONS.ModelInTheWay,
  REASONS.ApiKeyMissing,
  REASONS.ApiKeyInvalid,
  REASONS.VersionNotFound,
  REASONS.NameTaken,
  REASONS.SpecInvalid,
  REASONS.Paused,
  REASONS.SuspendRefused,
  REASONS.FleetSuspended,
  REASONS.Forbidden,
  REASONS.ImagePullFailed,
  REASONS.VolumeFull,
  REASONS.NoGpuFree,
  ...UNTRAINABLE,
  REASONS.CapacityExceeded,
  REASONS.UpgradePaused,
  REASONS.UpgradeRolledBack,
  REASONS.SeatMissing,
  REASONS.SeatChanged,
  REASONS.AgreementRefused,
  REASONS.NotInAgreement,
  REASONS.WrongDeployment,
  REASONS.SecretInvalid,
]);

/** Reasons of a state that was asked for, so there is nothing to wait for. */
export const AT_REST: ReadonlySet<string> = new Set<Reason>([REASONS.ScaledToZero, REASONS.Suspended, REASONS.Asleep]);

/**
 * Conditions Reconciling and Stalled (kstatus), which follow from Ready. They tell `kubectl wait`, Helm and Argo CD whether to keep
 * waiting.
 */
export function kstatusOf(ready: DesiredCondition): readonly DesiredCondition[] {
  const stalled = ready.status !== 'True' && STALLED.has(ready.reason);
  const reconciling = ready.status !== 'True' && !stalled && !AT_REST.has(ready.reason);
  return [
    reconciling
      ? trueCondition('Reconciling', ready.reason, ready.message)
      : falseCondition('Reconciling', stalled ? ready.reason : REASONS.Reconciled, ''),
    stalled ? trueCondition('Stalled', ready.reason, ready.message) : falseCondition('Stalled', REASONS.Reconciled, ''),
  ];
}
