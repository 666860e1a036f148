import { z } from 'zod';
import { bytesUpTo } from '../../lib/codec/index.ts';
import type { CertifiedStatement } from '../../market/chain/index.ts';
import { STATEMENT_PERIODS } from '../../market/chain/index.ts';
import {
  decodeCertified,
  encodeCertified,
  MAX_MESSAGE_BYTES,
  MAX_STATEMENT_BYTES,
  MESSAGE_ID_BYTES,
} from '../../market/settlement/index.ts';
import { count } from '../../network/membership/index.ts';
import { type Overlay, type ProtocolServer, serve } from '../../network/overlay/index.ts';
import { ask, cborCodec, declareProtocol, only, versioned, type WithoutVersion } from '../../network/protocol/index.ts';

const MAX_IDS = 32_768;
/** A signature of each is checked, so the rest waits for the next request. */
const MAX_MESSAGES = 256;
const REQUEST = { what: 'a request about a statement', maxBytes: MAX_IDS * MESSAGE_ID_BYTES + 1024 } as const;
const REPLY = { what: 'messages about a statement', maxBytes: 8 * MAX_STATEMENT_BYTES } as const;

const requestSchema = z.object({
  v: z.literal(1),
  network: z.string().max(128),
  period: count,
  /** The ids of the messages that it has, one after another. */
  have: bytesUpTo(MAX_IDS * MESSAGE_ID_BYTES),
  /** The periods whose certified statements it asks for. */
  statements: z.array(count).max(STATEMENT_PERIODS),
});
const replySchema = z.object({
  v: z.literal(1),
  messages: z.array(bytesUpTo(MAX_MESSAGE_BYTES)).max(MAX_MESSAGES),
  statements: z.array(bytesUpTo(MAX_STATEMENT_BYTES)).max(STATEMENT_PERIODS),
});

/** Voters ask their neighbours for what they lack. So messages reach seats that only a third connects, and a voter that has restarted gets its own back. */
export const SETTLEMENT_PROTOCOL = declareProtocol({
  id: '/murmuration/settlement/1.0.0',
  callers: only(['validator', 'seat'], 'only voters may ask for messages about statements'),
  request: versioned(cborCodec(requestSchema, REQUEST)),
  reply: versioned(cborCodec(replySchema, REPLY)),
  timeoutMs: 20_000,
  maxConcurrentPerPeer: 2,
});

export interface Asked {
  readonly network: string;
  readonly period: number;
  /** Ids of messages. */
  readonly have: Iterable<string>;
  readonly statements: readonly number[];
}

export interface News {
  readonly messages: readonly Uint8Array[];
  readonly statements: readonly CertifiedStatement[];
}

/** @throws RequestError, MalformedError */
export async function askForNews(
  overlay: Pick<Overlay, 'request'>,
  peer: string,
  asked: Asked,
  signal: AbortSignal,
): Promise<News> {
  const have = Buffer.from([...asked.have].slice(-MAX_IDS).join(''), 'hex');
  const request = { ...asked, have, statements: [...asked.statements] };
  const { messages, statements } = await ask(overlay, peer, SETTLEMENT_PROTOCOL, request, { signal });
  return { messages, statements: statements.map(decodeCertified) };
}

export interface AnswerNewsOptions {
  readonly mayAsk: (peer: string) => boolean;
  /** By id. */
  readonly messages: (network: string, period: number) => Iterable<readonly [string, Uint8Array]>;
  readonly statements: (network: string) => readonly CertifiedStatement[];
}

export function answerWithNews(overlay: ProtocolServer, options: AnswerNewsOptions): void {
  serve(overlay, SETTLEMENT_PROTOCOL, (request) => newsFor(request, options), { admits: options.mayAsk });
}

function newsFor(
  request: WithoutVersion<z.output<typeof requestSchema>>,
  options: AnswerNewsOptions,
): WithoutVersion<z.output<typeof replySchema>> {
  const { network, period, have, statements: wanted } = request;
  const ids = new Set<string>();
  for (let at = 0; at < have.length; at += MESSAGE_ID_BYTES)
    ids.add(Buffer.from(have.subarray(at, at + MESSAGE_ID_BYTES)).toString('hex'));
  const statements = options
    .statements(network)
    .filter(({ statement }) => wanted.includes(statement.period))
    .map(encodeCertified);
  const messages: Uint8Array[] = [];
  let room = statements.reduce((rest, { length }) => rest - length, REPLY.maxBytes - 4096);
  for (const [id, bytes] of options.messages(network, period)) {
    if (ids.has(id)) continue;
    room -= bytes.length;
    if (room < 0 || messages.push(bytes) === MAX_MESSAGES) break;
  }
  return { messages, statements };
}
