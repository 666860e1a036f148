/** Tells whether statuses are current: the operator renews a heartbeat in them, also while nothing changes. Pure. See ADR 131. */
import { z } from 'zod';
import { durationText } from '../../lib/base/index.ts';
import { UNOBSERVED } from '../conditions.ts';
import { LABELS } from '../names.ts';

/** `status.heartbeat` */
export const heartbeat = z
  .object({
    time: z.string().max(64).meta({ format: 'date-time' }).describe('By the clock of the API server.'),
    intervalSeconds: z.int().min(1).describe('The next one is due after this time.'),
  })
  .optional()
  .describe('When the operator has last confirmed this status. If that is overdue, the status may be out of date.');
export type Heartbeat = NonNullable<z.output<typeof heartbeat>>;

/** The reason of a problem or a state. No condition has it, since nobody is there to write one. */
export const OPERATOR_AWAY = 'OperatorAway';

/** How late a heartbeat may be. Another operator takes over 15 s after the leader has crashed. */
const MAX_DELAY_MS = 30_000;
/** How long a new object may be without a status. */
const MAX_UNSEEN_MS = 45_000;

interface Checked {
  readonly kind: string;
  readonly metadata: {
    readonly labels?: Readonly<Record<string, string>> | undefined;
    readonly creationTimestamp?: string | undefined;
    readonly deletionTimestamp?: string | undefined;
  };
  readonly status?:
    | { readonly observedGeneration?: number | undefined; readonly heartbeat?: Heartbeat | undefined }
    | undefined;
}

/** Shards and the validators of a fleet are many, so their Model or fleet stands for them. */
export const hasHeartbeat = ({ kind, metadata }: Pick<Checked, 'kind' | 'metadata'>): boolean =>
  kind === 'ValidatorNode'
    ? metadata.labels?.[LABELS.fleet] === undefined
    : ['Model', 'ValidatorFleet', 'Network'].includes(kind);

/** The operator does not keep statuses up to date. */
export interface Absence {
  /** The last heartbeat, or the creation of an object that has had none. RFC 3339. */
  readonly since: string;
  /** Milliseconds since then: the age of the figures. */
  readonly age: number;
  /** What that means, and what to do. */
  readonly message: string;
}

/**
 * Undefined while no heartbeat of these objects is overdue.
 * @param now unix ms, by the clock of the API server
 */
export function absenceOf(objects: readonly Checked[], now: number): Absence | undefined {
  const overdue = objects
    .filter((one) => hasHeartbeat(one) && one.metadata.deletionTimestamp === undefined)
    .flatMap(({ metadata, status }) => {
      const since = status?.heartbeat?.time ?? metadata.creationTimestamp ?? '';
      const age = now - Date.parse(since);
      if (status?.heartbeat !== undefined)
        return age > 1000 * status.heartbeat.intervalSeconds + MAX_DELAY_MS ? { since, age, isSeen: true } : [];
      return status?.observedGeneration === UNOBSERVED && age > MAX_UNSEEN_MS ? { since, age, isSeen: false } : [];
    });
  const [oldest] = overdue.sort((a, b) => Number(b.isSeen) - Number(a.isSeen) || b.age - a.age);
  if (oldest === undefined) return undefined;
  const { since, age, isSeen } = oldest;
  const what = isSeen
    ? `The operator has not updated the status for ${durationText(age)}, so the figures are that old and may be wrong. Running validators go on, but nothing is repaired or changed.`
    : `No operator has seen what was created ${durationText(age)} ago. It does not run, or does not manage this namespace.`;
  return { since, age, message: `${what} To find the cause: murmur doctor` };
}
