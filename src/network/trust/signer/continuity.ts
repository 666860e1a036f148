import { readFile, stat } from 'node:fs/promises';
import { z } from 'zod';
import type { Stamp } from './protection-state.ts';

/**
 * Why a history may lack votes:
 * - `NoHistory`: the volume is new, or the key comes from elsewhere.
 * - `OtherVolume`: the history was written on another volume, so this is a copy.
 * - `NotStopped`: the last signer did not stop cleanly. A crash and a snapshot of a running signer look the same.
 * - `OtherSigner`: an earlier release or `murmur signer import` has written the history since.
 */
export const GAP_CAUSES = ['NoHistory', 'OtherVolume', 'NotStopped', 'OtherSigner'] as const;
export type GapCause = (typeof GAP_CAUSES)[number];

/** The file beside the states of a key. Releases up to 0.2.0 ignore it. */
export const continuitySchema = z.object({
  v: z.literal(1),
  /** The record of votes that the last signer wrote, see {@link Stamp}. */
  record: z.string(),
  /** Unix milliseconds. Statements that could be signed before then may be missing in the history. */
  since: z.number(),
  /** uid of the PersistentVolumeClaim. */
  volume: z.string().optional(),
  /** See {@link mountOf}. */
  mount: z.string().optional(),
  /** The name under which the history has all votes that could cost a deposit, or why there is none. */
  history: z.union([z.object({ completeFor: z.string() }), z.object({ gap: z.enum(GAP_CAUSES) })]),
});
export type Continuity = z.infer<typeof continuitySchema>;

/** How a signer finds its history. */
export interface Start extends Pick<Continuity, 'record' | 'volume' | 'mount'> {
  /** Of the newest state that it found. */
  readonly previous: Stamp | undefined;
  /** Unix milliseconds. */
  readonly now: number;
}

/** The continuity of a signer that starts. A gap stays until it is closed, also across clean restarts. */
export function continued(last: Continuity | undefined, start: Start): Continuity {
  const { record, volume, mount, now } = start;
  const gap = gapOf(last, start);
  if (last === undefined || gap !== undefined)
    return { v: 1, record, since: now, volume, mount, history: { gap: gap ?? 'NoHistory' } };
  // A long stop is no gap, but it leaves time to roll the volume back unnoticed.
  const since = record === last.record || isSameMount(last, start) ? last.since : now;
  return { v: 1, record, since, volume: volume ?? last.volume, mount, history: last.history };
}

function gapOf(last: Continuity | undefined, start: Start): GapCause | undefined {
  const { previous, volume } = start;
  if (last === undefined || previous === undefined) return 'NoHistory';
  if (volume !== undefined && last.volume !== undefined && volume !== last.volume) return 'OtherVolume';
  if (previous.record !== last.record) return 'OtherSigner';
  return previous.stopped || isSameMount(last, start) ? undefined : 'NotStopped';
}

const isSameMount = (last: Continuity, { mount }: Start): boolean => mount !== undefined && mount === last.mount;

/**
 * A text that stays the same only while a folder stays mounted: it names the pod, the boot of its node, and the folder's inode. No snapshot
 * can be restored meanwhile, so a signer that finds the same text knows that only its container has crashed.
 * @returns undefined outside of a pod, and on systems other than Linux
 */
export async function mountOf(dir: string, pod: string | undefined): Promise<string | undefined> {
  if (pod === undefined) return undefined;
  const boot = await readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => undefined);
  const { ino, birthtimeNs } = await stat(dir, { bigint: true });
  return boot === undefined ? undefined : `${pod} ${boot.trim()} ${ino} ${birthtimeNs}`;
}
