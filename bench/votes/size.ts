/** What votes and reports cost one validator, by the size of its network. */
import { decodeReport, encodeReport, type Report } from '../../src/network/overlay/index.ts';
import { MAX_FULL_MESH_PEERS } from '../../src/network/overlay/peers/choose-neighbours.ts';
import {
  decodeVotesMessage,
  generateStakeKey,
  StakeKey,
  type Vote,
  verifyVote,
  voteDigest,
} from '../../src/network/trust/index.ts';
import { reportIntervalMs } from '../../src/validator/report/reporter.ts';
import { type Row, row } from '../figures.ts';
import { VotingFleet } from './fleet.ts';
import { GossipNetwork, type Price } from './gossip.ts';
import { versionOf } from './versions.ts';

/**
 * A network of this size stands for all larger ones. Each member has about as many neighbours as there, and so gets about as many copies
 * of a message.
 */
const LARGEST_REAL = 24;
/** Messages that arrive, summed over all members, for one price. */
const ARRIVALS = 400;
/** In a large network, every second report goes to all members by gossip. */
const GOSSIPED_SHARE = 0.5;
const SIGNATURES = 100;
const UID = 'b8a7c0de-0000-4000-8000-000000000001';

const total = (parts: readonly (readonly [times: number, Price])[]): Price => ({
  bytes: parts.reduce((sum, [times, { bytes }]) => sum + times * bytes, 0),
  milliseconds: parts.reduce((sum, [times, { milliseconds }]) => sum + times * milliseconds, 0),
});

export async function sizeRows(sizes: readonly number[]): Promise<readonly Row<string>[]> {
  const { sign, verify } = signaturePrices();
  const rows: Row<string>[] = [
    row('sign_vote_ms', sign, 'ms', 'processor time for signing one vote'),
    row('verify_vote_ms', verify, 'ms', 'processor time for verifying one vote'),
  ];
  for (const [real, group] of Map.groupBy(sizes, (size) => Math.min(size, LARGEST_REAL))) {
    // The simulation blocks the thread, which connected members would take for a failure.
    const heights = [];
    for (const size of group)
      heights.push({ size, height: await new VotingFleet(size, { isSigned: false }).certifyNext() });
    await using network = new GossipNetwork();
    await network.start(real);
    const count = real * Math.ceil(ARRIVALS / real ** 2);
    // V8 compiles the code of gossip during the first messages.
    await network.price(
      'votes',
      count,
      () => Uint8Array.of(0),
      () => undefined,
    );
    const reportsOf = await reportPrices(network, real, count);
    for (const { size, height } of heights) {
      if (height === undefined) throw new Error('no certificate after two simulated minutes');
      const sent = await votesPrice(network, height.published, count);
      const own = sign + size * verify + height.protocolMilliseconds / size;
      const reports = reportsOf(size);
      const messages = `${height.published.length} messages`;
      rows.push(
        row(`version_${size}_kb`, sent.bytes / 1000, 'kB', `received by one validator for a version, in ${messages}`),
        row(`version_${size}_ms`, sent.milliseconds + own, 'ms', 'its processor time, without evaluating the version'),
        row(`reports_${size}_kb`, reports.bytes / 1000, 'kB/s', 'received by one validator for reports'),
        row(`reports_${size}_ms`, reports.milliseconds, 'ms/s', 'its processor time for them'),
      );
    }
  }
  return rows;
}

/** Milliseconds of CPU time. */
function signaturePrices(): { readonly sign: number; readonly verify: number } {
  const key = new StakeKey(generateStakeKey());
  const about = { network: 'bench/default', model: UID, age: 500, version: versionOf(1), set: '5e'.repeat(32) };
  const vote: Vote = { v: 2, ...about, voter: key.publicKey };
  const signature = key.sign(voteDigest(vote));
  return { sign: cpuOf(() => key.sign(voteDigest(vote))), verify: cpuOf(() => verifyVote({ vote, signature })) };
}

function cpuOf(call: () => unknown): number {
  for (let warm = 0; warm < SIGNATURES; warm++) call();
  const before = process.cpuUsage();
  for (let nth = 0; nth < SIGNATURES; nth++) call();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / SIGNATURES;
}

/** Sends one message of each kind through the network many times, and counts its price for all of that kind. */
async function votesPrice(network: GossipNetwork, published: readonly Uint8Array[], count: number): Promise<Price> {
  const kinds = Map.groupBy(published, (bytes) => decodeVotesMessage(bytes).kind);
  const parts: [number, Price][] = [];
  for (const all of kinds.values()) {
    const [first = new Uint8Array()] = all;
    const read = (bytes: unknown): void => void decodeVotesMessage(bytes as Uint8Array);
    parts.push([all.length, await network.price('votes', count, () => first, read)]);
  }
  return total(parts);
}

/** @returns the price of a second of reports in a network of a given size */
async function reportPrices(network: GossipNetwork, real: number, count: number): Promise<(size: number) => Price> {
  let number = 0;
  const next = (): Uint8Array => encodeReport(reportOf(Math.round(network.neighbours), number++));
  const perSecond = 1000 / reportIntervalMs(network.neighbours);
  if (real - 1 <= MAX_FULL_MESH_PEERS) {
    // The first reports open the direct channels.
    await network.price('reports', count, next, () => undefined);
    const direct = await network.price('reports', count, next, () => undefined);
    return (size) => total([[size * perSecond, direct]]);
  }
  // The topic `votes` gossips any bytes. The few copies that go directly to neighbours are counted at this higher price.
  const read = (bytes: unknown): void => void decodeReport(bytes as Uint8Array);
  await network.price('votes', count, next, read);
  const gossiped = await network.price('votes', count, next, read);
  return (size) => total([[(size * GOSSIPED_SHARE + network.neighbours) * perSecond, gossiped]]);
}

/** The report of a validator that trains one Model, and holds three of its versions. */
function reportOf(neighbours: number, number: number): Report {
  const [cid, metrics] = [versionOf(1), { loss: 0.123, accuracy: 0.987 }];
  const rating = { peerId: '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA', storage: 0.9, learning: 0.8 };
  const certified = { cid, age: 500, bytes: 80_000, chunks: 1, voters: 3, at: Date.now() };
  const best = { cid, age: 500, updates: 2000, metrics };
  return {
    v: 1,
    node: 'validator-0',
    at: Date.now(),
    sent: { run: 2 ** 47, number },
    charterSeq: 1,
    peers: neighbours,
    backend: 'wasm',
    disk: { usedBytes: 40_000_000, freeBytes: 960_000_000 },
    models: [
      { uid: UID, generation: 1, age: 700, ...metrics, divergence: 0.01, metrics, certified, best, serves: cid },
    ],
    reputation: Array.from({ length: neighbours }, () => ({ ...rating, interactions: 0.7 })),
    held: [1, 2, 3].map((height) => ({ model: UID, cid: versionOf(height), chunks: 1, bitmap: Uint8Array.of(128) })),
    problems: [],
  };
}
