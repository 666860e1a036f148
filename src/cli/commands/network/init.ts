import { isServer } from '../../../api/index.ts';
import { withConnection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';
import { decodeCard } from '../../../network/joint/index.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { writeOwnFile } from '../../network/files.ts';
import { findOwnNetwork, newNetwork, waitForCard, writeNetwork } from '../../network/own-network.ts';
import { type ProxyFlags, readProxy } from '../../network/seat-proxy.ts';
import { type SeatFlags, seatSpecs } from '../../network/seat-specs.ts';
import { printJson } from '../../render/json.ts';

export interface InitFlags extends ClusterFlags, OutputFlags, SeatFlags, ProxyFlags {
  readonly owner: string;
  readonly out?: string;
  /** Milliseconds. */
  readonly timeout: number;
}

/** Creates a Network or changes its seats, and writes its card. */
export async function networkInit(name: string, flags: InitFlags, io: Io): Promise<void> {
  const { owner, timeout, out = `${owner}.json` } = flags;
  const wanted = await readProxy(flags, io);
  const made = await withConnection(flags, io, async (connection) => {
    const { client, namespace } = connection;
    const present = await findOwnNetwork(connection, name, owner);
    const { items } = await client.list(listedKinds.nodes, { namespace });
    const seats = seatSpecs(
      name,
      items.filter((node) => !isServer(node)),
      present?.spec.seats,
      flags,
    );
    await writeNetwork(connection, newNetwork(name, owner, seats), { present, wanted }, io);
    const card = await waitForCard(connection, name, timeout, io);
    return { namespace, network: name, seats: seats.map(({ node }) => node), card };
  });
  const file = await writeOwnFile(out, `${JSON.stringify(made.card, null, 2)}\n`, decodeCard, io);
  if (flags.output === 'json') return printJson(io.out, 'NetworkCard', { ...made, file });
  const isHidden = made.card.seats.every(({ addresses }) => addresses.length === 0);
  io.out.write(
    `Network ${name} has the owner ${owner} and the seats ${made.seats.join(', ')}.\n` +
      `Its authority is ${made.card.authority}. The others should see this key when they sign.\n` +
      (isHidden ? 'No seat has an address, so yours only dial out. To change that, use --expose or --address.\n' : '') +
      `Wrote the card to ${out}. It has no secrets: send it to the owner who proposes the agreement.\n`,
  );
}
