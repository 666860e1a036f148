import { REASONS } from '../../api/index.ts';
import type { ChunkStore } from '../../network/chunks/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import type { Overlay } from '../../network/overlay/index.ts';
import type { Problems } from '../problems.ts';
import type { Roster } from '../roster.ts';
import type { Service } from '../service.ts';
import type { World } from '../world.ts';
import { overflowOf, refusalOf } from './budget.ts';
import { leftoverSweep, type SweepComponents } from './leftovers.ts';
import type { Volume } from './volume.ts';

/** Measuring a volume with many files takes at most this share of the time, unless the pauses would get too long. */
const MAX_MEASURING_SHARE = 0.05;
const MAX_PAUSE_MS = 15_000;

export interface VolumeComponents extends SweepComponents {
  readonly state: SweepComponents['state'] & {
    readonly volume: Volume;
    readonly chunks: Pick<ChunkStore, 'freeBytes'>;
  };
  readonly overlay: Pick<Overlay, 'peerId'>;
  readonly charter: () => Charter | undefined;
  readonly roster: Roster;
  readonly problems: Problems;
  readonly world: World;
}

/** Measures the volume, reports when it is full, and catches up when it has room again. */
export function watchVolume(components: VolumeComponents): Service {
  const { state, overlay, roster, problems, world } = components;
  const { volume, chunks } = state;
  const sweep = leftoverSweep(components);
  let dueAt = Number.NEGATIVE_INFINITY;
  const run = async (): Promise<void> => {
    const begun = world.monotonic();
    if (begun < dueAt) return;
    await volume.measure();
    dueAt = begun + Math.min(MAX_PAUSE_MS, (world.monotonic() - begun) / MAX_MEASURING_SHARE);
    const budget = volume.budget();
    const message = overflowOf(budget);
    // Of the problems with one reason the newest is shown, and only this one names a size.
    problems.clear('volume');
    if (message !== undefined) problems.set('volume', { reason: REASONS.VolumeFull, message });
    // There may be no next proposal to clear it.
    problems.clearIfFits('proposal', await chunks.freeBytes());
    await problems.writeOverdue();

    const charter = components.charter();
    const isKnown = roster.ids().includes(overlay.peerId) && (charter?.unreadable ?? []).length === 0;
    const isFull =
      problems.list().some(({ reason }) => reason === REASONS.VolumeFull) ||
      budget.demands.some(({ key, isGranted }) => !isGranted && refusalOf(budget, key) !== undefined);
    await sweep(isKnown ? charter : undefined, isFull);
  };
  return {
    onCharter() {
      volume.size = roster.withServers.self()?.storage ?? Number.POSITIVE_INFINITY;
      volume.limitChunks();
    },
    loops: [{ what: 'measure the volume', everyMs: 2_000, idleEveryMs: 60_000, run }],
  };
}
