import { z } from 'zod';
import { withConnection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { askWhyStopped } from '../../client/cluster/stopped.ts';
import { failed, reasonOf, withSource } from '../../client/errors.ts';
import { exchange, fetchJson, MAX_JSON_BYTES, type Pod, refusalOf } from '../../client/pod/exchange.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import { chooseNode } from '../fleet/choose-nodes.ts';
import type { Io } from '../io.ts';
import { exchangesOf, knownPeers } from '../peers/known-peers.ts';
import { printJson } from '../render/json.ts';
import { peersText } from '../render/peers.ts';

/** Flags of `murmur peers`. */
export interface PeersFlags extends ClusterFlags, OutputFlags {
  readonly validator: string;
}

/** The part of a validator's `GET /status` that is used. */
const statusSchema = z.object({ peerId: z.string().max(128), peers: z.array(z.string().max(128)).max(100_000) });

/** Prints a validator's peers, their reputation, and how many models it has exchanged. */
export async function peers(flags: PeersFlags, io: Io): Promise<void> {
  await withConnection(flags, io, async (connection) => {
    const { client, transport, namespace, where } = connection;
    const { items } = await client.list(listedKinds.nodes, { namespace, signal: io.signal });
    const node = chooseNode(items, flags.validator, connection);
    const stopped = await askWhyStopped(connection, [node], io.signal);
    if (stopped !== undefined) throw stopped;
    const { name } = node.metadata;
    const pod = { transport, namespace, pod: node.status?.podName ?? name };
    const status = await fetchJson(pod, '/status', statusSchema, io.signal);
    if ('refusal' in status) {
      throw failed(`${withSource(name, status.refusal)}.`, `Check the validator: murmur status ${where}`);
    }
    const metrics = await metricsOf(pod, io.signal);
    const known = knownPeers(node, items, status.value.peers, metrics);
    const exchanges = exchangesOf(metrics);
    if (flags.output === 'json') {
      const { peerId } = status.value;
      const { network } = node.spec;
      return printJson(io.out, 'ValidatorPeers', {
        namespace,
        network,
        validator: name,
        peerId,
        peers: known,
        exchanges,
      });
    }
    io.out.write(`${peersText(name, known, exchanges, io.out.columns ?? Number.POSITIVE_INFINITY).join('\n')}\n`);
  });
}

async function metricsOf(pod: Pod, signal: AbortSignal): Promise<string> {
  const answer = await exchange(pod, {
    path: '/metrics',
    accept: 'text/plain',
    maxBytes: MAX_JSON_BYTES,
    signal,
  }).catch((error: unknown) => {
    signal.throwIfAborted();
    throw failed(`The metrics of ${pod.pod} cannot be read: ${reasonOf(error)}.`, 'Run the command again.');
  });
  if (answer.status !== 200) throw failed(`${withSource(pod.pod, refusalOf(answer.status, answer.bytes))}.`);
  return answer.bytes.toString('utf8');
}
