/** All protocols between peers, and the rule that each is declared. The tables hold the values of release 0.4.0, which peers rely on. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { isRecord } from '../../src/lib/base/index.ts';
import { topicName, topics } from '../../src/network/overlay/gossip/gossip.ts';
import { kindOfProtocol, kindOfTopic } from '../../src/network/overlay/joint/traffic/kinds.ts';
import {
  type ChannelProtocol,
  MAX_FRAME_BYTES,
  type RequestProtocol,
  type StreamedProtocol,
} from '../../src/network/protocol/index.ts';
import { WITH_AGREED_ROWS, WITH_ROWS, WITHOUT_ROWS } from '../scenario/markers/ways-out.ts';
import { read, root, sources } from './imports.ts';
import { HARMLESS_PROTOCOLS, HARMLESS_TOPICS } from './validator/common-rounds/ways-out/routes.ts';

type Declaration = RequestProtocol<unknown, unknown> | StreamedProtocol<unknown> | ChannelProtocol;

const KIB = 1024;
const MIB = 1024 * KIB;
/** The caller passes the limit with each request. */
const BY_CALLER = MAX_FRAME_BYTES;
const BLOCK_REPLY = 4 * MIB + KIB;

type RequestRow = readonly [
  requestBytes: number,
  replyBytes: number,
  seconds: number,
  waitSeconds: number,
  concurrent: number,
];

const REQUESTS: Readonly<Record<string, RequestRow>> = {
  accusations: [128, BY_CALLER, 150, 150, 1],
  adapters: [256, MIB, 15, 15, 16],
  agreements: [513 * KIB, 16 * 513 * KIB, 20, 20, 2],
  audit: [256, BY_CALLER, 120, 120, 64],
  'base-chunk': [8 * MIB, 8 * MIB, 20, 20, 16],
  'base-share': [256, 4 * MIB, 20, 20, 16],
  block: [256, BLOCK_REPLY, 10, 10, 4],
  challenge: [256, 256, 5, 5, 2],
  charter: [0, MIB - 16 * KIB, 20, 20, 2],
  'check-answer': [5 * MIB, 16 * MIB, 60, 60, 2],
  data: [256, BLOCK_REPLY, 30, 30, 8],
  embeddings: [256, BY_CALLER, 5, 5, 16],
  forgeries: [128, 4 * MIB, 30, 30, 2],
  hello: [4 * KIB, 4 * KIB, 10, 10, 16],
  learn: [64 * MIB, 256, 30, 10, 2],
  line: [KIB, KIB, 10, 10, 16],
  payroll: [256 * KIB, 256 * KIB, 5, 5, 2],
  piece: [256, 4 * KIB, 300, 300, 4],
  predict: [16 * MIB, 16 * MIB, 60, 60, 128],
  result: [256, BLOCK_REPLY, 30, 30, 8],
  'round-notes': [2.75 * MIB, 2.75 * MIB, 30, 30, 32],
  'round-sums': [2 * MIB + KIB, 2 * MIB + KIB, 30, 30, 8],
  'round-weights': [2 * MIB + KIB, 2 * MIB + KIB, 30, 30, 8],
  settlement: [257 * KIB, 4 * MIB, 20, 20, 2],
  stage: [192 * MIB, 192 * MIB, 3600, 300, 128],
  statements: [0, 7 * 512 * KIB + KIB, 20, 20, 2],
  user: [4 * MIB, 4 * MIB + 4 * KIB, 30, 20, 2],
  versions: [KIB, MIB + KIB, 5, 3, 16],
  'voting-set': [128, 128 * KIB + 64, 5, 3, 4],
  'worker/chunk': [KIB, 8 * MIB, 1800, 1800, 8],
  'worker/join': [KIB, KIB, 10, 10, 2],
  'worker/result': [KIB, KIB, 1800, 1800, 2],
  'worker/task': [KIB, BY_CALLER, 1800, 1800, 2],
};

const STREAMS = { 'predict-stream': { maxBytes: 16 * MIB, idleTimeoutMs: 20_000 } };

const CHANNELS = {
  chunks: { maxFrameBytes: 8 * MIB + 9, frameTimeoutMs: 60_000, maxFramesPerSecond: 20_000, maxBufferedBytes: 3 * MIB },
  report: { maxFrameBytes: 16 * KIB, frameTimeoutMs: 10_000, maxFramesPerSecond: 32, maxBufferedBytes: 64 * KIB },
};

/** The protocols by the roles that may call them. */
const CALLERS = {
  'validator, server, operator, user, seat': ['block', 'chunks', 'hello', 'versions', 'voting-set'],
  'validator, server, operator, user': ['challenge', 'charter', 'line'],
  'validator, server, operator': ['report', 'statements'],
  'validator, server, seat': ['accusations'],
  'validator, server': ['adapters', 'base-chunk', 'base-share', 'data', 'predict', 'predict-stream', 'stage'],
  'validator, seat': ['audit', 'learn', 'round-notes', 'round-sums', 'round-weights', 'settlement'],
  validator: ['embeddings', 'forgeries'],
  'operator, seat': ['agreements'],
  operator: ['payroll', 'piece'],
  seat: ['check-answer'],
  user: ['user'],
  buyer: ['result'],
  worker: ['worker/chunk', 'worker/join', 'worker/result', 'worker/stream', 'worker/task'],
};

/** What other peers are told. The remaining protocols never send a refusal, since no other peer can reach them. */
const REFUSALS = {
  accusations: 'not-here: this validator has no such accusation',
  adapters: 'not-allowed: there is no such adapter for this peer',
  agreements: 'not-allowed: only the operator and seats of other owners may send agreements',
  audit: 'not-allowed: only the auditors of a validator may ask for its claims',
  'base-chunk': 'not-allowed: Only validators share a download.',
  'base-share': 'not-allowed: Only validators share a download.',
  'check-answer': 'not-allowed: only validators may forward requests',
  data: 'not-allowed: only validators of this owner may read data',
  embeddings: 'not-allowed: only validators may ask for embeddings',
  forgeries: 'not-here: this validator has no such evidence',
  learn: 'not-allowed: only validators may send models',
  payroll: 'not-allowed: only the operator may set the pay of workers',
  piece: 'not-allowed: only the operator may ask for pieces',
  predict: 'not-allowed: only validators may forward requests',
  settlement: 'not-allowed: only voters may ask for messages about statements',
  stage: 'not-allowed: Only validators can call a stage.',
  statements: 'not-allowed: users may not ask for statements',
  user: 'not-allowed: only users that the charter names may send this',
  'worker/chunk': 'not-allowed: A worker must join first.',
  'worker/join': 'not-allowed: A worker joins only once.',
  'worker/result': 'not-allowed: A worker must join first.',
  'worker/task': 'not-allowed: A worker must join first.',
};

/** libp2p implements this protocol. */
const DHT = '/murmuration/kad/1.0.0';

/** The ids of protocols that a source file has as strings. */
const idsIn = (file: string): readonly string[] =>
  [...read(file).matchAll(/'(\/murmuration\/[^']+\/\d+\.\d+\.\d+)'/g)].map(([, id]) => id!).filter((id) => id !== DHT);

const isDeclaration = (value: unknown): value is Declaration => isRecord(value) && 'id' in value && 'callers' in value;

/** The declarations that a file exports, alone or in a record. */
async function declarationsIn(file: string): Promise<readonly Declaration[]> {
  const exported: unknown[] = Object.values(await import(join(root, file)));
  const records = exported.filter(isRecord).filter((value) => Object.getPrototypeOf(value) === Object.prototype);
  return [...exported, ...records.flatMap((record) => Object.values(record))].filter(isDeclaration);
}

const declaring = sources.filter((file) => idsIn(file).length > 0 && !file.startsWith('src/network/protocol/'));
const nameOf = ({ id }: Declaration): string => id.replace(/^\/murmuration\/(.+)\/1\.0\.0$/, '$1');
const declared = (await Promise.all(declaring.map(declarationsIn)))
  .flat()
  .toSorted((a, b) => nameOf(a).localeCompare(nameOf(b)));
const requests = declared.filter((protocol) => 'reply' in protocol);
const rolesOf = ({ callers }: Declaration): string => callers.roles.join(', ');
const joint = declared.filter((protocol) => /seat|buyer/.test(rolesOf(protocol)));

const byName = <Kind extends Declaration>(protocols: readonly Kind[], valueFor: (protocol: Kind) => unknown): object =>
  Object.fromEntries(protocols.map((protocol) => [nameOf(protocol), valueFor(protocol)]));

describe('the declared protocols', () => {
  it('have these limits for requests and replies', () => {
    const limits = byName(requests, ({ request, reply, timeoutMs, waitMs = timeoutMs, maxConcurrentPerPeer }) => [
      request.maxBytes,
      reply.maxBytes,
      timeoutMs / 1000,
      waitMs / 1000,
      maxConcurrentPerPeer,
    ]);
    expect(limits).toEqual(REQUESTS);
  });

  it('have these limits for streams and channels', () => {
    const streams = declared.filter((protocol) => 'idleTimeoutMs' in protocol);
    const channels = declared.filter((protocol) => 'maxFrameBytes' in protocol);
    expect(byName(streams, ({ request, idleTimeoutMs }) => ({ maxBytes: request.maxBytes, idleTimeoutMs }))).toEqual(
      STREAMS,
    );
    expect(byName(channels, ({ id, callers, ...limits }) => limits)).toEqual(CHANNELS);
  });

  it('have these callers', () => {
    const groups = [...Map.groupBy(declared, rolesOf)].map(([roles, protocols]) => [roles, protocols.map(nameOf)]);
    expect(Object.fromEntries(groups)).toEqual(CALLERS);
  });

  it('refuse other peers with these words', () => {
    expect(byName(declared, ({ callers: { refusal } }) => `${refusal.code}: ${refusal.message}`)).toMatchObject(
      REFUSALS,
    );
  });

  it('have these exceptions from the usual handling', () => {
    expect({
      isFrequent: requests.filter(({ isFrequent }) => isFrequent).map(nameOf),
      failsOnMalformed: requests.filter(({ failsOnMalformed }) => failsOnMalformed).map(nameOf),
      isCheckedLast: declared.filter(({ callers }) => callers.isCheckedLast).map(nameOf),
    }).toEqual({
      isFrequent: ['base-chunk', 'learn', 'predict', 'round-notes', 'round-sums', 'round-weights', 'stage'],
      failsOnMalformed: ['line', 'stage', 'versions', 'voting-set'],
      isCheckedLast: ['accusations', 'adapters', 'agreements', 'forgeries'],
    });
  });

  it('have a kind of traffic if the joint node offers them', () => {
    expect(joint.filter(({ id }) => kindOfProtocol(id) === undefined).map(nameOf)).toEqual([]);
    expect(topics.filter((topic) => kindOfTopic(topicName('id', topic)) === undefined)).toEqual([]);
  });

  it('have a reason why they reveal no update of one owner, if the joint node offers them', () => {
    expect(joint.map(nameOf).toSorted()).toEqual(Object.keys(HARMLESS_PROTOCOLS).toSorted());
    expect(topics.toSorted()).toEqual(Object.keys(HARMLESS_TOPICS).toSorted());
  });

  it('are classified by whether they can carry rows, and seats get rows only by agreement', () => {
    const classified = [...Object.keys(WITH_ROWS), ...WITH_AGREED_ROWS, ...WITHOUT_ROWS];
    expect(classified.toSorted()).toEqual(declared.map(nameOf).toSorted());
    expect(joint.map(nameOf).filter((name) => name in WITH_ROWS)).toEqual([]);
  });

  it('are all in the reference, with their callers', () => {
    const reference = read('docs/reference/protocols.md');
    const missing = declared.filter((protocol) => !reference.includes(`| \`${protocol.id}\` | ${rolesOf(protocol)} |`));
    expect(missing.map(nameOf)).toEqual([]);
  });
});

describe('the sources', () => {
  it('have the id of each protocol once, in a declaration', () => {
    expect(declaring.flatMap(idsIn).toSorted()).toEqual(declared.map(({ id }) => id).toSorted());
  });

  it('register handlers of bytes only inside the overlay; all other code serves a declaration', () => {
    const transports = [
      'src/network/overlay/direct-channels/requests.ts',
      'src/network/overlay/joint/joint-peer.ts',
      'src/network/overlay/joint/stream-messaging.ts',
      'src/network/overlay/messaging.ts',
      'src/network/overlay/overlay.ts',
      'src/network/overlay/requests/protocols.ts',
      'src/network/overlay/serve.ts',
      'src/network/overlay/workers/listener.ts',
    ];
    // Other objects have methods of these names too, whose first argument is an object, or which take fewer than three.
    const registration =
      /\.(handle|handleStreamed|channels)\(\s*[^\s,(){}]+,\s*([^\s,(){}]+|\{[^;]*?\}|\w+\([^()]*\)),\s*[^\s)]/;
    expect(sources.filter((file) => registration.test(read(file)) && !transports.includes(file))).toEqual([]);
  });
});
