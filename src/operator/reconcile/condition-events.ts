import type { Condition, Reason } from '../../api/index.ts';
import type { EventNote } from '../../lib/kube/index.ts';
import { AT_REST } from './conditions.ts';

/** Reasons that need no event, since they resolve themselves. */
const NO_EVENT: ReadonlySet<string> = new Set<Reason>([
  'Pending',
  'InProgress',
  'PodNotReady',
  'VolumePending',
  'ValidatorsNotReady',
]);

/** Reasons with which every new object begins: an event only if the condition was True or False before. */
const FIRST: ReadonlySet<string> = new Set<Reason>(['Reconciled', 'BelowTarget', 'UnderReplicated']);

/** Reasons that are not a problem: a user requested the state, or training has come to its end. Their events are Normal. */
const ASKED_FOR: ReadonlySet<string> = new Set<Reason>([
  'Reconciled',
  'Deleting',
  'Draining',
  'Downloading',
  'Paused',
  'ScaledToZero',
  'Suspended',
  'Asleep',
  'WaitingForModel',
  'SchedulingGated',
  'TargetReached',
  'Plateau',
  'EarlyStopped',
  'EpochsCompleted',
  'RoundsCompleted',
  'PrivacyBudgetSpent',
  'JobPaused',
  'NoAgreement',
  'WaitingForSignatures',
  'WaitingForDeposits',
]);

/** Reasons that a normal start passes through: a Warning only if the condition was True before, with pods that ran. */
const STARTING: ReadonlySet<string> = new Set<Reason>([
  'NoReports',
  'NoPeers',
  'TooFewValidators',
  'QuorumLost',
  'OwnerUnreachable',
  'WaitingForCode',
]);

/** The conditions of a kind that have events: all but the quiet ones, and those that only repeat Ready. */
export const allBut = <T extends string>(types: Readonly<Record<T, string>>, ...quiet: NoInfer<T>[]): string[] =>
  Object.keys(types).filter((type) => !['Reconciling', 'Stalled', ...quiet].includes(type));

/** An event for each of these conditions whose status or reason changed, if people need to know. Only one for a common cause. */
export function conditionEvents(
  types: readonly string[],
  before: readonly Condition[] | undefined,
  next: readonly Condition[] | undefined,
): readonly EventNote[] {
  const notes = types.flatMap((type): readonly EventNote[] => {
    const was = before?.find((condition) => condition.type === type);
    const is = next?.find((condition) => condition.type === type);
    if (is === undefined || (was?.status === is.status && was.reason === is.reason)) return [];
    if (is.status === 'True') {
      if (was === undefined && type !== 'Ready') return [];
      return [{ type: 'Normal', reason: type, action: 'Observe', note: is.message }];
    }
    if (NO_EVENT.has(is.reason) || is.status === 'Unknown') return [];
    if (FIRST.has(is.reason) && (was === undefined || was.status === 'Unknown')) return [];
    const wasRunning = was?.status === 'True' && !AT_REST.has(was.reason);
    const isNormal = ASKED_FOR.has(is.reason) || (STARTING.has(is.reason) && !wasRunning);
    return [{ type: isNormal ? 'Normal' : 'Warning', reason: is.reason, action: 'Observe', note: is.message }];
  });
  return notes.filter(
    ({ reason, note }, at) => at === notes.findIndex((one) => one.reason === reason && one.note === note),
  );
}
