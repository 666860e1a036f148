import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Wanted } from '../../../../../../src/validator/learn/loops/common-rounds/collectors/collection.ts';
import { ballotOf, countOf } from '../../../../../../src/validator/learn/loops/common-rounds/masked/ballots.ts';
import {
  bytesOf,
  decodeWide,
  WIDE,
  wordsOf,
} from '../../../../../../src/validator/learn/loops/common-rounds/masked/rings.ts';
import { noteIn } from '../schedules.ts';
import { type Node, ownersOf, Simulation } from '../simulation.ts';

const OWNERS = ['north', 'south', 'east', 'west'];
/** It votes on the result of round 1. */
const ROUND = 2;
/** Keys and nonces differ from run to run. */
const RANDOM_FIELDS = { key: undefined, asks: undefined, answers: undefined };

/** The first seat collects. Its first change raises the loss of the victims, and of nobody else. */
function poisoned(victims: readonly number[], owners = OWNERS): readonly [Simulation, Node, Node] {
  const simulation = new Simulation(owners.length, { rounds: 1, learning: { secureSum: true } });
  const [liar, other] = simulation.nodes as [Node, Node];
  simulation.fleet = ownersOf(owners);
  for (const [at, node] of simulation.nodes.entries()) {
    const lossOf = (weights: Float32Array): number => (victims.includes(at) && weights[0]! > 9 ? 100 : 1);
    Object.assign(node, { rows: undefined, lossOf, step: node === liar ? 400 : 1 });
  }
  return [simulation, liar, other];
}

async function runToEnd(simulation: Simulation): Promise<void> {
  simulation.start(...simulation.nodes.filter(({ loop }) => loop === undefined));
  expect(await simulation.until(simulation.isOver)).toBe(true);
}

const split = (all: Uint8Array): Int32Array[] =>
  OWNERS.map((_, at) => wordsOf(new Uint8Array(all.subarray((at * all.length) / 4, ((at + 1) * all.length) / 4))));

function sumOf(ballots: readonly Int32Array[]): Int32Array {
  const total = ballotOf(undefined, OWNERS.length);
  for (const ballot of ballots) WIDE(total, ballot, 1);
  return total;
}

/** All that the first owner gets in a run, and when. Its own masks are taken off the ballots of the others. */
async function seenWith(victim: number): Promise<{ said: unknown[]; ballots: Int32Array[]; count?: number }> {
  const [simulation, curious] = poisoned([victim]);
  const derived = vi.spyOn(crypto, 'hkdfSync');
  derived.mockClear();
  syncBuiltinESMExports();
  onTestFinished(() => {
    derived.mockRestore();
    syncBuiltinESMExports();
  });
  const said: unknown[] = [];
  const hear = (...what: readonly unknown[]): number => said.push([simulation.clock.now, ...what]);
  simulation.drops = (envelope, to) => {
    if (to === curious.peerId) hear(envelope.author, { ...noteIn(envelope), ...RANDOM_FIELDS });
    return false;
  };
  for (const node of simulation.nodes.slice(1)) {
    const { lossOf } = node;
    // Each evaluation takes time.
    node.lossOf = (weights) => hear(node.peerId, 'evaluates') && lossOf(weights);
    node.forgeItem = (bytes, { item }) => {
      hear(node.peerId, item, bytes.length);
      return bytes;
    };
  }
  let all: Int32Array[] = [];
  curious.forgeItem = (bytes, { item }) => {
    if (item.kind === 'ballots') all = split(bytes);
    return bytes;
  };
  await runToEnd(simulation);
  const count = countOf(sumOf(all), OWNERS.length);
  const ballots = all.slice(1).map((ballot, at) => {
    const call = derived.mock.calls.findIndex((one) => `${one[3]}`.includes(`\n0\n${at + 1}\n2\n`));
    const cipher = crypto.createCipheriv(
      'aes-256-ctr',
      Buffer.from(derived.mock.results[call]!.value),
      Buffer.alloc(16),
    );
    WIDE(ballot, wordsOf(cipher.update(Buffer.alloc(ballot.byteLength))), 1);
    return ballot;
  });
  return { said, ballots, ...(count !== undefined && { count }) };
}

describe('the vote on harm', () => {
  it('tells a curious collector that one owner is harmed, and not which', async () => {
    const [first, second] = [await seenWith(1), await seenWith(3)];
    expect(first.said).toEqual(second.said);
    for (const { count, ballots } of [first, second]) {
      const isBare = (words: Int32Array): boolean => decodeWide(words).some((one) => one >= 0n && one < 2n ** 200n);
      expect([count, countOf(sumOf([...ballots, ballotOf(false, 4)]), 4)]).toEqual([1, 1]);
      expect(ballots.flatMap((one, at) => [one, sumOf(ballots.toSpliced(at, 1))]).filter(isBare)).toEqual([]);
    }
  });

  it.each([
    ['cancel the votes of the others', [1, 2, 3], false, 1],
    ['undo a result alone', [], true, undefined],
  ])('does not let a collector that sees the total first %s', async (_, victims, vote, harmful) => {
    const [simulation, liar, other] = poisoned(victims);
    liar.forgeItem = (bytes, { item }) => {
      if (item.kind !== 'ballots' || simulation.failures.length > 0) return bytes;
      const others = split(bytes).slice(1);
      const own = sumOf(OWNERS.map(() => ballotOf(vote, OWNERS.length)));
      WIDE(own, sumOf(others), -1);
      return Buffer.concat([own, ...others].map(bytesOf));
    };
    await runToEnd(simulation);
    expect(simulation.failures[0]).toContain('changed after it was sealed');
    expect(other.state?.summed?.harmful).toBe(harmful);
  });

  it('shows no ballot before the seals, and the own answer to no other owner', async () => {
    const [simulation, liar, other] = poisoned([1]);
    let asked: Wanted | undefined;
    liar.forgeItem = (bytes, wanted) => {
      if (wanted.item.kind === 'seals') asked = wanted;
      return wanted.item.kind === 'seals' ? new Uint8Array() : bytes;
    };
    simulation.start(...simulation.nodes);
    await simulation.until(() => asked !== undefined);
    const given: string[] = [];
    for (const kind of ['seal', 'ballot', 'harm'] as const)
      void other
        .loop!.common!.answerCollector(liar.peerId, { ...asked!, item: { kind } }, new AbortController().signal)
        .then((bytes) => bytes && given.push(kind));
    await simulation.until(() => false, 300);
    expect([asked?.round, given]).toEqual([ROUND, ['seal']]);
  });

  it.each([
    [[1, 2], undefined],
    [[2, 3], 1],
  ])('gives an owner with two seats one vote, if the seats %j are harmed', async (victims, harmful) => {
    const [simulation, , other] = poisoned(victims, ['north', 'south', 'south', 'east']);
    await runToEnd(simulation);
    expect([other.state?.summed?.harmful, simulation.failures]).toEqual([harmful, []]);
  });
});
