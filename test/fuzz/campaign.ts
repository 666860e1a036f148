/**
 * Fuzzes a running validator with malicious members. Whatever they send on any protocol, it stays up with bounded memory and
 * keeps serving the others. Peers that send malformed data are disconnected and lose reputation.
 */

import { readFile } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as dagCbor from '@ipld/dag-cbor';
import { privateKeyFromProtobuf } from '@libp2p/crypto/keys';
import type { Connection } from '@libp2p/interface';
import { multiaddr } from '@multiformats/multiaddr';
import { CID } from 'multiformats/cid';
import { pino } from 'pino';
import { USER_PROTOCOL } from '../../src/ml/user-protocol/index.ts';
import { BLOCK_PROTOCOL, CHALLENGE_PROTOCOL, CHUNKS_PROTOCOL, cidOf } from '../../src/network/chunks/index.ts';
import { encodeMessages as encodeWords, type Message } from '../../src/network/chunks/swarm/messages.ts';
import { decodeSignedCharter, type Member, openCharter } from '../../src/network/membership/index.ts';
import { DirectSockets, TICKET_PROTOCOL } from '../../src/network/overlay/direct-channels/sockets.ts';
import { REPORT_PROTOCOL } from '../../src/network/overlay/gossip/reports.ts';
import { HELLO_PROTOCOL } from '../../src/network/overlay/peers/hello.ts';
import { createNode, type OverlayNode } from '../../src/network/overlay/peers/libp2p-node.ts';
import { requesterOn } from '../../src/network/overlay/requests/ask.ts';
import { lengthPrefix } from '../../src/network/overlay/requests/frame-reader.ts';
import { ReputationBook } from '../../src/network/trust/index.ts';
import { LEARN_PROTOCOL, VERSIONS_PROTOCOL } from '../../src/validator/member-protocols.ts';
import { patient } from '../time-limits.ts';
import { seeded } from '../unit/network/chunks/fixtures.ts';
import { digits, eventually, Flock } from '../unit/validator/flock.ts';

const NETWORK = 'test/default';
const HELLO = '/murmuration/hello/1.0.0';
const CHARTER = '/murmuration/charter/1.0.0';
const PROTOCOLS: readonly string[] = [
  HELLO,
  CHARTER,
  BLOCK_PROTOCOL.id,
  CHUNKS_PROTOCOL.id,
  CHALLENGE_PROTOCOL.id,
  LEARN_PROTOCOL.id,
  USER_PROTOCOL,
  VERSIONS_PROTOCOL.id,
  TICKET_PROTOCOL.id,
  REPORT_PROTOCOL.id,
];
/** Protocols that use only direct channels. Models use both, and the others use libp2p streams. */
const ON_DIRECT_CHANNELS: readonly string[] = [CHUNKS_PROTOCOL.id, REPORT_PROTOCOL.id];
const TOPICS = ['reports', 'votes'].map((topic) => `/murmuration/${NETWORK}/${topic}/1`);
/** A peer that is caught is avoided for minutes, so several are needed. */
const HOSTILE = 24;
/** A campaign lasts until it has made this many attacks, since a busy machine gets through few in the given time. */
const MIN_ATTACKS = 40;

export interface CampaignOptions {
  readonly seed: number;
  /** Milliseconds. */
  readonly forMs: number;
  readonly tell?: (line: string) => void;
}

export interface Outcome {
  readonly attacks: Readonly<Record<string, number>>;
  /** Memory of this process with all its peers, in MB: before the campaign, and the peak during it. */
  readonly rssMb: { readonly before: number; readonly most: number };
  /** Malicious peers whose `interactions` score is below that of an unknown peer. */
  readonly thoughtLessOf: number;
  readonly hostile: number;
  /** Uncaught errors. */
  readonly escaped: readonly string[];
}

interface Enemy {
  readonly member: Member;
  readonly key: Uint8Array;
  node?: OverlayNode;
}

/** @throws when the victim does not go on as before */
export async function campaign({ seed, forMs, tell = () => undefined }: CampaignOptions): Promise<Outcome> {
  const random = seeded(seed);
  const escaped: string[] = [];
  const onEscape = (error: unknown): void =>
    void escaped.push(error instanceof Error ? `${error.stack}` : String(error));
  process.on('uncaughtException', onEscape).on('unhandledRejection', onEscape);
  // Also if this throws, so that the caller gets the error.
  using _ = {
    [Symbol.dispose]: () => void process.off('uncaughtException', onEscape).off('unhandledRejection', onEscape),
  };
  await using flock = await Flock.make();
  const birds = await Promise.all(['victim', 'friend'].map((name) => flock.hatch(name)));
  const enemies = await Promise.all(
    Array.from({ length: HOSTILE }, async (_, i): Promise<Enemy> => {
      const { member, identity } = await flock.hatch(`enemy-${i}`);
      return { member: { ...member, role: 'observer', stakeKey: '', weight: 0, addresses: [] }, key: identity };
    }),
  );
  const model = digits({ versions: { everyAge: 100, minimumVoters: 2 } });
  const members = [...birds, ...enemies].map(({ member }) => member);
  await flock.charter(
    members,
    [model],
    [{ model: model.uid, index: 0, of: 1, holders: birds.map(({ member }) => member.peerId) }],
  );
  await Promise.all(birds.map((bird) => flock.start(bird)));
  const [victim, friend] = birds;
  if (victim === undefined || friend === undefined) throw new Error('nobody hatched');
  const certified = async (above: number) => {
    const [seen] = (await flock.status('victim')).models;
    return (seen?.certified?.age ?? 0) > above
      ? (seen.certified as { readonly age: number; readonly cid: string })
      : undefined;
  };
  const first = await eventually('a certified version', 120, () => certified(0));
  const head = await openCharter(decodeSignedCharter(await readFile(flock.charterFile)), {
    network: NETWORK,
    authority: flock.authority,
  });
  const charter = { seq: head.seq, charter: CID.createV1(0x71, cidOf(new Uint8Array()).multihash).toString() };
  const before = process.memoryUsage().rss / 1e6;
  let most = before;
  const attacks: Record<string, number> = {};
  const arsenal = weapons(random, first.cid, charter);
  const end = performance.now() + forMs;
  let told = performance.now();
  for (let made = 0; made < MIN_ATTACKS || performance.now() < end; made += 1) {
    const weapon = arsenal[Math.floor(random() * arsenal.length)];
    const enemy = enemies[Math.floor(random() * enemies.length)];
    if (weapon === undefined || enemy === undefined) break;
    attacks[weapon.name] = (attacks[weapon.name] ?? 0) + 1;
    await weapon.fire(enemy, victim.member).catch(() => undefined); // only failures of the victim count
    most = Math.max(most, process.memoryUsage().rss / 1e6);
    if (performance.now() - told > 10_000) {
      told = performance.now();
      tell(
        `${Math.round((end - told) / 1000)} s left, ${Object.values(attacks).reduce((a, b) => a + b, 0)} attacks, RSS ${most.toFixed(0)} MB at most`,
      );
    }
  }
  const now = await certified(0);
  await eventually('the victim to learn and certify on', 120, () => certified(now?.age ?? 0));
  const { peers } = await flock.status('victim');
  if (!peers.includes(friend.member.peerId)) throw new Error(`the friend is lost: ${JSON.stringify(peers)}`);
  await flock.stop('victim');
  const thoughts = await readFile(path.join(victim.folder, 'state', 'reputation.json'), 'utf8');
  const book = ReputationBook.fromJSON(JSON.parse(thoughts), { now: () => 0 });
  const thoughtLessOf = enemies.filter(({ member }) => book.of(member.peerId).interactions < 0.5).length;
  await Promise.all(enemies.map(async ({ node }) => node?.stop()));
  await sleep(100);
  return { attacks, rssMb: { before, most }, thoughtLessOf, hostile: enemies.length, escaped };
}

interface Weapon {
  readonly name: string;
  fire(enemy: Enemy, victim: Member): Promise<void>;
}

function weapons(
  random: () => number,
  version: string,
  head: { readonly seq: number; readonly charter: string },
): readonly Weapon[] {
  const whole = (below: number) => Math.floor(random() * below);
  const junk = (most = 4096) => Uint8Array.from({ length: whole(most) }, () => whole(256));
  const pick = <T>(some: readonly T[]): T => some[whole(some.length)] as T;
  const value = (depth = 0): unknown =>
    pick<() => unknown>([
      () => whole(2 ** 31),
      () => -whole(100),
      () => 'x'.repeat(whole(300)),
      () => junk(100),
      () => null,
      () => random(),
      () => (depth > 4 ? [] : Array.from({ length: whole(8) }, () => value(depth + 1))),
      () =>
        depth > 4
          ? {}
          : Object.fromEntries(
              Array.from({ length: whole(5) }, (_, i) => [pick(['k', 'n', 'at', 'v', `f${i}`]), value(depth + 1)]),
            ),
      () => CID.parse(version),
    ])();

  const connectionOf = async (enemy: Enemy, victim: Member): Promise<Connection> => {
    enemy.node ??= await createNode({
      privateKey: privateKeyFromProtobuf(enemy.key),
      listen: [],
      gater: {},
      addressesOf: () => [],
      topics: TOPICS,
    });
    if (enemy.node.status !== 'started') await enemy.node.start();
    const connection = await enemy.node.dial(multiaddr(`${victim.addresses[0]}/p2p/${victim.peerId}`), {
      signal: AbortSignal.timeout(patient(3_000)),
    });
    const hello = await connection.newStream(HELLO, { signal: AbortSignal.timeout(patient(2_000)) });
    hello.send(framed(HELLO_PROTOCOL.request.encode({ versions: [1], network: NETWORK, ...head, clock: Date.now() })));
    await hello.close({ signal: AbortSignal.timeout(1_000) }).catch(() => undefined);
    return connection;
  };
  const socketTo = async (enemy: Enemy, victim: Member, protocol: string) => {
    const connection = await connectionOf(enemy, victim);
    const sockets = new DirectSockets({
      network: requesterOn(connection, () => undefined),
      hostsOf: () => ['127.0.0.1'],
      isServed: () => false,
      onSocket: () => undefined,
      log: pino({ level: 'silent' }),
      now: () => performance.now(),
    });
    const socket = await sockets.open(victim.peerId, protocol, AbortSignal.timeout(patient(3_000)));
    return socket.on('error', () => undefined);
  };
  const say = async (
    enemy: Enemy,
    victim: Member,
    protocol: string,
    pieces: readonly Uint8Array[],
    lingerMs = 20,
  ): Promise<void> => {
    if (ON_DIRECT_CHANNELS.includes(protocol) || (protocol === LEARN_PROTOCOL.id && random() < 0.5)) {
      const socket = await socketTo(enemy, victim, protocol);
      for (const piece of pieces) socket.write(piece);
      await sleep(whole(lingerMs));
      if (random() < 0.5) socket.resetAndDestroy();
      else socket.end();
      return;
    }
    const connection = await connectionOf(enemy, victim);
    const stream = await connection.newStream(protocol, { signal: AbortSignal.timeout(patient(2_000)) });
    stream.addEventListener('message', () => undefined);
    for (const piece of pieces) if (!stream.send(piece)) await stream.onDrain({ signal: AbortSignal.timeout(2_000) });
    await sleep(whole(lingerMs));
    if (random() < 0.5) stream.abort(new Error('enough'));
    else await stream.close({ signal: AbortSignal.timeout(500) });
  };
  const words = (...messages: readonly Message[]) => framed(Buffer.concat(encodeWords(messages)));
  const open = (n: number, cid = version, length = 40): Message => ({
    k: 'open',
    n,
    version: CID.parse(cid),
    length,
    bits: new Uint8Array(Math.ceil(length / 8)).fill(255),
  });
  /** Valid messages with a few mutated bytes. */
  const mangled = (...messages: readonly Message[]) => {
    const bytes = Buffer.concat(encodeWords(messages));
    for (let i = 0; i < 3; i++) bytes[1 + whole(bytes.length - 1)] = whole(256);
    return framed(bytes);
  };
  const stranger = () => cidOf(junk(40), 0x71).toString();

  return [
    { name: 'random bytes', fire: (e, v) => say(e, v, pick(PROTOCOLS), [junk(), junk()]) },
    { name: 'random bytes in a frame', fire: (e, v) => say(e, v, pick(PROTOCOLS), [framed(junk())]) },
    { name: 'half a frame', fire: (e, v) => say(e, v, pick(PROTOCOLS), [framed(junk()).subarray(0, whole(200))], 200) },
    {
      name: 'a frame over the limit',
      fire: (e, v) => say(e, v, pick(PROTOCOLS), [Uint8Array.of(0xff, 0xff, 0xff, 0x7f), junk()]),
    },
    { name: 'a length without end', fire: (e, v) => say(e, v, pick(PROTOCOLS), [new Uint8Array(16).fill(0xff)]) },
    { name: 'CBOR of another shape', fire: (e, v) => say(e, v, pick(PROTOCOLS), [framed(dagCbor.encode(value()))]) },
    {
      name: 'words of another shape',
      fire: (e, v) =>
        say(e, v, CHUNKS_PROTOCOL.id, [
          words(open(1)),
          mangled(open(2), { k: 'want', n: 1, at: [1, 2, 3] }),
          mangled(open(1)),
        ]),
    },
    {
      name: 'a million wishes',
      fire: (e, v) =>
        say(e, v, CHUNKS_PROTOCOL.id, [
          words(open(1)),
          ...Array.from({ length: 17 }, () =>
            words({ k: 'want', n: 1, at: Array.from({ length: 60_000 }, () => whole(40)) }),
          ),
        ]),
    },
    {
      name: 'wishes by the thousand',
      fire: (e, v) =>
        say(e, v, CHUNKS_PROTOCOL.id, [
          words(open(1)),
          ...Array.from({ length: 500 }, () =>
            words({ k: 'want', n: 1, at: Array.from({ length: 20 }, () => whole(40)) }),
          ),
        ]),
    },
    {
      name: 'versions that do not exist',
      fire: (e, v) =>
        say(
          e,
          v,
          CHUNKS_PROTOCOL.id,
          Array.from({ length: 2100 }, (_, n) => words(open(n, stranger(), 1 + whole(60_000)))),
        ),
    },
    {
      name: 'maps that change all the time',
      fire: (e, v) =>
        say(e, v, CHUNKS_PROTOCOL.id, [
          words(open(1)),
          ...Array.from({ length: 200 }, () =>
            words({ k: pick(['have', 'lost'] as const), n: 1, at: [whole(40), whole(45)] }),
          ),
        ]),
    },
    {
      name: 'chunks that nobody asked for',
      fire: (e, v) =>
        say(e, v, CHUNKS_PROTOCOL.id, [
          words(open(1)),
          framed(Buffer.concat([Buffer.from([1, 0, 0, 0, whole(9), 0, 0, 0, whole(50)]), junk(5_000)])),
        ]),
    },
    {
      name: 'words of what was never opened',
      fire: (e, v) =>
        say(e, v, CHUNKS_PROTOCOL.id, [
          words({ k: pick(['want', 'have', 'cancel', 'got'] as const), n: whole(99), at: [0] }),
        ]),
    },
    {
      name: 'questions by the hundred',
      fire: async (e, v) => {
        const connection = await connectionOf(e, v);
        const asked = Array.from({ length: 100 }, async () => {
          const protocol = pick([BLOCK_PROTOCOL.id, VERSIONS_PROTOCOL.id]);
          const stream = await connection.newStream(protocol, { signal: AbortSignal.timeout(1_000) });
          stream.send(
            framed(
              protocol === BLOCK_PROTOCOL.id
                ? BLOCK_PROTOCOL.request.encode(CID.parse(stranger()))
                : VERSIONS_PROTOCOL.request.encode({ model: 'x' }),
            ),
          );
        });
        await Promise.allSettled(asked);
      },
    },
    {
      name: 'gossip',
      fire: async (e, v) => {
        await connectionOf(e, v);
        for (let i = 0; i < 20; i++)
          await e.node?.services.pubsub.publish(pick(TOPICS), random() < 0.5 ? junk(20_000) : dagCbor.encode(value()));
      },
    },
    {
      name: 'a thousand dials a second',
      fire: async (_e, v) => {
        const [, , host = '', , port = ''] = v.addresses[0]?.split('/') ?? [];
        const sockets: Socket[] = [];
        const began = performance.now();
        for (let passed = 0; passed < 1_000; passed = performance.now() - began) {
          while (sockets.length < passed) {
            const socket = connect(Number(port) + (sockets.length % 2), host); // libp2p's port, and that for direct channels
            const words = random() < 0.5 ? junk(200) : new Uint8Array(); // or says nothing, and stays
            sockets.push(socket.on('error', () => undefined).on('connect', () => socket.write(words)));
          }
          await sleep(5);
        }
        for (const socket of sockets) socket.destroy();
      },
    },
    {
      name: 'who comes and goes',
      fire: async (e, v) => {
        const connection = await connectionOf(e, v);
        if (random() < 0.5) connection.abort(new Error('enough'));
        else await e.node?.stop();
      },
    },
  ];
}

function framed(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(Buffer.concat([lengthPrefix(bytes.byteLength), bytes]));
}
