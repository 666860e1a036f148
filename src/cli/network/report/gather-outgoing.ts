/** What has left a site: over the connections of its seats, and in files for mail. */
import type { Connection } from '../../../client/cluster/connection.ts';
import { readTraffic, TRAFFIC_KINDS } from '../../../client/joint/traffic.ts';
import type { JointNetwork } from '../joint-network.ts';
import { mailedFiles } from '../study/mailed.ts';
import type { Report } from './format.ts';

/** The commands speak to the owner, and the report speaks about it. */
const forReaders = (text: string): string =>
  text.replace(/\byour\b/g, "this site's").replace(/\byou add\b/g, 'this site adds');

export async function gatherOutgoing(
  connection: Connection,
  network: JointNetwork,
  signal: AbortSignal,
): Promise<Pick<Report['measured'], 'traffic' | 'mailed' | 'gaps'>> {
  const { seats, unreachable, entries } = await readTraffic(connection, network.name, signal);
  // The sentences go into the report, since another release may verify it.
  const kinds = Object.entries(TRAFFIC_KINDS).map(([kind, meaning]) => ({ kind, meaning }));
  return {
    traffic: { seats: [...seats], unreachable: [...unreachable], kinds, entries: [...entries] },
    mailed: mailedFiles(network).map(({ file, contains, bytes, to }) => ({
      file,
      contains: forReaders(contains),
      bytes,
      to: [...to],
    })),
    gaps: unreachable.map(
      (seat) => `The bytes of seat ${seat} are missing. It did not answer, or has an older release.`,
    ),
  };
}
