import { withConnection } from '../../client/cluster/connection.ts';
import { failed, reasonOf, usageError } from '../../client/errors.ts';
import { aborted, systemClock } from '../../lib/base/index.ts';
import { startPage } from '../../ui/index.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { curvesFor } from '../plot/curves-for-page.ts';

/** Flags of `murmur ui`. */
export interface UiFlags extends ClusterFlags {
  /** Port on 127.0.0.1. Default: a free one. */
  readonly port?: number;
}

/** Serves the web page on this machine until Ctrl-C, and prints its address. */
export async function ui(flags: UiFlags, io: Io): Promise<void> {
  const { port = 0 } = flags;
  if (port > 65_535) throw usageError(`--port ${port} is not a port.`, 'Choose a number from 1 to 65535.');
  await withConnection(flags, io, async (connection) => {
    const { client, transport, namespace, server, embedded } = connection;
    const page = await startPage({
      client,
      transport,
      cluster: `cluster ${embedded ?? server.replace(/^https?:\/\//, '')}`,
      namespace,
      readCurves: curvesFor(connection, io.now),
      clock: systemClock,
      random: Math.random,
      signal: io.signal,
      port,
    }).catch((error: unknown) => {
      throw failed(`The page cannot be served: ${reasonOf(error)}.`, 'Choose another --port, or none for a free one.');
    });
    io.out.write(`${page.url}\n`);
    io.err.write('Open this address in a browser on this machine. Press Ctrl-C to stop.\n');
    await aborted(io.signal);
    await page.close();
  });
}
