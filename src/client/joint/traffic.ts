/** What the seats of one owner have exchanged with other owners. */
import { KINDS, type Network, sumTraffic, TRAFFIC_PATH, type TrafficEntry, TrafficLedgers } from '../../api/index.ts';
import { runningIn } from '../cluster/choose.ts';
import type { Connection } from '../cluster/connection.ts';
import { clientKind, listedKinds } from '../cluster/list.ts';
import { fetchJson } from '../pod/exchange.ts';

export { TRAFFIC_KINDS } from '../../api/index.ts';

export interface Traffic {
  /** The validators that have counted, also former seats. `since` is in ISO 8601. Each unclean stop may have lost a few seconds. */
  readonly seats: readonly { readonly node: string; readonly since: string; readonly uncleanStops: number }[];
  /** Seats that did not answer, or are of an older release. Their bytes are missing. */
  readonly unreachable: readonly string[];
  /** By the owner at the other end of the connection. The kinds of an owner add up to the bytes of the sockets. */
  readonly entries: readonly TrafficEntry[];
}

/** @param network the name of a Network @throws NotFound, ProxyForbidden */
export async function readTraffic(connection: Connection, network: string, signal: AbortSignal): Promise<Traffic> {
  const { client, namespace } = connection;
  const [{ spec, status }, { items: nodes }] = await Promise.all([
    client.get(clientKind<Network>(KINDS.Network), { namespace, name: network }, { signal }),
    client.list(listedKinds.nodes, { namespace, signal }),
  ]);
  const answers = await Promise.all(
    runningIn(network, { nodes }).map(async ({ node, pod }) => {
      const result = await fetchJson({ ...connection, pod }, TRAFFIC_PATH, TrafficLedgers, signal);
      return 'value' in result ? [{ node, ledgers: result.value.ledgers }] : [];
    }),
  );
  const answered = answers.flat().sort((a, b) => a.node.localeCompare(b.node));
  // An owner that has left, or still collects signatures, has no agreement in force.
  const latest = answered.flatMap(({ ledgers }) => ledgers).sort((a, b) => a.since.localeCompare(b.since));
  const id = status?.agreement?.id ?? latest.at(-1)?.id;
  const counted = answered.flatMap(({ node, ledgers }) =>
    ledgers.filter((ledger) => ledger.id === id).map((ledger) => ({ node, ...ledger })),
  );
  return {
    seats: counted.map(({ node, since, uncleanStops }) => ({ node, since, uncleanStops })),
    unreachable: (spec.seats ?? []).flatMap(({ node }) => (answered.some((one) => one.node === node) ? [] : node)),
    entries: sumTraffic(counted.flatMap(({ entries }) => entries)),
  };
}
