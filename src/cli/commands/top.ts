import { toCommandError, withConnection } from '../../client/cluster/connection.ts';
import { CommandError, reasonOf, usageError } from '../../client/errors.ts';
import type { ClusterFlags } from '../flags.ts';
import { readFleets } from '../fleet/read.ts';
import type { Io } from '../io.ts';
import { fleetText } from '../render/fleet.ts';
import { LiveBlock } from '../render/live.ts';

/** Flags of `murmur top`. */
export interface TopFlags extends ClusterFlags {
  /** Milliseconds between updates. */
  readonly every: number;
}

/** Redraws the state of a namespace until Ctrl-C. If the API server is unreachable for a while, says so and keeps trying. */
export async function top(flags: TopFlags, io: Io): Promise<void> {
  if (io.out.isTTY !== true) {
    throw usageError('murmur top needs a terminal to draw on.', 'Use `murmur status`, or `murmur status -o json`.');
  }
  const block = new LiveBlock(io.out);
  await withConnection(flags, io, async (connection) => {
    let seen = false;
    while (!io.signal.aborted) {
      try {
        const state = await readFleets(connection, io.now, io.signal);
        block.draw([...fleetText(state, io.out.columns ?? 80), '', 'Press Ctrl-C to stop.']);
        seen = true;
      } catch (error) {
        if (io.signal.aborted) break;
        const converted = toCommandError(error, connection);
        if (!seen || !(converted instanceof CommandError)) throw converted;
        block.draw([reasonOf(converted), 'Trying again. Press Ctrl-C to stop.']);
      }
      await io.wait(flags.every, io.signal).catch(() => undefined);
    }
  });
}
