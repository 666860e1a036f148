/** An owner that follows the protocol, and also asks the other seats for all that it can name. The wiretap gets the answers. */
import { setTimeout } from 'node:timers/promises';
import type { Connection, Stream } from '@libp2p/interface';
import type { CID } from 'multiformats/cid';
import { vi } from 'vitest';
import { CHECK_ANSWER_PROTOCOL } from '../../../../../src/ml/serving/routing/messages.ts';
import { BLOCK_PROTOCOL, CHUNKS_PROTOCOL, cidOf } from '../../../../../src/network/chunks/index.ts';
import { encodeMessages } from '../../../../../src/network/chunks/swarm/messages.ts';
import { RequestError } from '../../../../../src/network/overlay/index.ts';
import { StreamMessaging } from '../../../../../src/network/overlay/joint/stream-messaging.ts';
import { requesterOn } from '../../../../../src/network/overlay/requests/ask.ts';
import { lengthPrefix } from '../../../../../src/network/overlay/requests/frame-reader.ts';
import { ask, type RequestProtocol } from '../../../../../src/network/protocol/index.ts';
import { AUDIT_PROTOCOL } from '../../../../../src/validator/audit/protocol.ts';
import type { Item, Wanted } from '../../../../../src/validator/learn/loops/common-rounds/collectors/collection.ts';
import {
  ROUND_SUMS_PROTOCOL,
  ROUND_WEIGHTS_PROTOCOL,
} from '../../../../../src/validator/learn/loops/common-rounds/protocols.ts';
import { LEARN_PROTOCOL, VERSIONS_PROTOCOL } from '../../../../../src/validator/member-protocols.ts';
import { patient } from '../../../../time-limits.ts';
import { eventually } from '../../flock.ts';

const AGAIN_MS = 100;
/** For versions in the channel of chunks. A swarm counts from 0. */
const FIRST_NUMBER = 0x7a5b_0000;

export interface Known {
  readonly model: string;
  readonly digests: readonly string[];
  readonly versions: readonly CID[];
  /** Weights that the test knows, of which the chunks are asked for as blocks. */
  readonly weights: readonly Uint8Array[];
  readonly chunkBytes: number;
}

/** @returns the reply, or the code of the refusal */
async function tryAsk<Request, Reply>(
  connection: Connection,
  protocol: RequestProtocol<Request, Reply>,
  request: NoInfer<Request>,
): Promise<Reply | string> {
  const network = requesterOn(connection, () => undefined);
  for (;;) {
    try {
      return await ask(network, connection.remotePeer.toString(), protocol, request);
    } catch (error) {
      if (!(error instanceof RequestError) || error.code === undefined) throw error;
      if (error.code !== 'busy') return error.code;
      await setTimeout(AGAIN_MS);
    }
  }
}

/** @returns what the seat has said to plain weights on `learn`, and to a request for a prediction */
export async function askForAll(connection: Connection, known: Known): Promise<unknown[]> {
  const { model, digests, versions, weights, chunkBytes } = known;
  for (const digest of digests) await tryAsk(connection, ROUND_WEIGHTS_PROTOCOL, { model, digest, offset: 0 });
  const chunks = weights.flatMap((bytes) => [cidOf(bytes), cidOf(bytes.subarray(0, chunkBytes))]);
  for (const cid of [...versions, ...chunks]) await tryAsk(connection, BLOCK_PROTOCOL, cid);
  await askForChunks(connection, versions, Math.ceil(weights[0]!.length / chunkBytes));
  await tryAsk(connection, VERSIONS_PROTOCOL, { model });
  await tryAsk(connection, AUDIT_PROTOCOL, { model, root: digests[0]!, counter: 0 });
  const [part, body] = [new Uint8Array(4), '{"instances": [{"age": 50, "ward": "north"}]}'];
  const call = { verb: 'predict', body, cid: versions.at(-1)?.toString(), needsReceipt: true } as const;
  return [
    await tryAsk(connection, LEARN_PROTOCOL, { model, frame: part }),
    await tryAsk(connection, CHECK_ANSWER_PROTOCOL, { uid: model, call }),
  ];
}

/** Holds up the next large masked sum while `act` runs. */
export async function inLargeSum(
  act: (wanted: Wanted & { readonly model: string }) => Promise<unknown>,
): Promise<void> {
  const { request } = StreamMessaging.prototype;
  const acted = Promise.withResolvers<unknown>();
  let acting: Promise<unknown> | undefined;
  const spy = vi.spyOn(StreamMessaging.prototype, 'request');
  spy.mockImplementation(async function (this: StreamMessaging, peer, protocol, bytes, options) {
    const wanted = protocol === ROUND_SUMS_PROTOCOL.id ? ROUND_SUMS_PROTOCOL.request.decode(bytes) : undefined;
    if (wanted?.item.kind === 'part' && wanted.item.of === 1) {
      acting ??= act(wanted).then(acted.resolve, acted.reject);
      await acting;
    }
    return request.call(this, peer, protocol, bytes, options);
  });
  await acted.promise.finally(() => spy.mockRestore());
}

/** Asks for each kind of item of a sum, also for those of plain rounds. @returns the sizes of the replies by kind */
export async function askForItems(connection: Connection, wanted: Wanted & { readonly model: string }) {
  const items: { readonly [Kind in Item['kind']]: Item & { kind: Kind } } = {
    slice: { kind: 'slice', stripe: 0 },
    sum: { kind: 'sum', of: 0, stripe: 0 },
    coin: { kind: 'coin' },
    sketch: { kind: 'sketch' },
    part: { kind: 'part', of: 1, slice: 0 },
    total: { kind: 'total', of: 1, slice: 0 },
    harm: { kind: 'harm' },
    seal: { kind: 'seal' },
    seals: { kind: 'seals' },
    ballot: { kind: 'ballot' },
    ballots: { kind: 'ballots' },
  };
  const sizes: Record<string, number> = {};
  for (const item of Object.values(items))
    sizes[item.kind] = (await tryAsk(connection, ROUND_SUMS_PROTOCOL, { ...wanted, item })).length;
  return sizes;
}

/**
 * A channel has at most two streams, and answers on the oldest. So this ends those of the seat's own swarm, which opens new ones, and tries
 * again if that was quicker. It resolves once the newest version has got a chunk or a refusal.
 */
async function askForChunks(connection: Connection, versions: readonly CID[], length: number): Promise<void> {
  const frames = versions.flatMap((version, index) => {
    const n = FIRST_NUMBER + versions.length - 1 - index;
    const [frame] = encodeMessages([
      { k: 'open', n, version, length, bits: new Uint8Array(Math.ceil(length / 8)) },
      { k: 'want', n, at: Array.from({ length }, (_, at) => at) },
    ]);
    return [lengthPrefix(frame!.length), frame!];
  });
  const ofNewest = Buffer.from(FIRST_NUMBER.toString(16), 'hex');
  const close = (stream: Stream): void => stream.abort(new Error('The test needs the channel.'));
  await eventually('an answer about chunks', 60, async () => {
    connection.streams.filter(({ protocol }) => protocol === CHUNKS_PROTOCOL.id).forEach(close);
    const stream = await connection.newStream(CHUNKS_PROTOCOL.id).catch(() => undefined);
    if (stream?.writeStatus !== 'writable') return undefined;
    const answered = Promise.withResolvers<true | undefined>();
    stream.addEventListener('message', ({ data }) => {
      if (Buffer.from(data.subarray()).includes(ofNewest)) answered.resolve(true);
    });
    stream.addEventListener('close', () => answered.resolve(undefined));
    stream.send(Buffer.concat(frames));
    return Promise.race([answered.promise, setTimeout(patient(2000), undefined)]).finally(() => close(stream));
  });
}
