/** One real seat. The two other owners and its follower are played from here: they sign what is drawn, and vote for whatever it votes for. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Notary, type Note } from '../../../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import { decodeRecord } from '../../../../../../src/validator/learn/loops/common-rounds/agreement/record.ts';
import type { Wanted } from '../../../../../../src/validator/learn/loops/common-rounds/collectors/collection.ts';
import { TurnKey } from '../../../../../../src/validator/learn/loops/common-rounds/masked/masks.ts';
import { bytesOf, encodeWide } from '../../../../../../src/validator/learn/loops/common-rounds/masked/rings.ts';
import type { Mail } from '../../../../../../src/validator/learn/loops/common-rounds/protocols.ts';
import { HIDDEN } from '../../../../../../src/validator/learn/loops/common-rounds/rules/masked-state.ts';
import { idOf, sha256, stateSchema } from '../../../../../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { TOTAL_NAMES } from '../../../../../../src/validator/learn/loops/common-rounds/rules/test-totals.ts';
import { noteIn } from '../schedules.ts';
import { keysOf, ownersOf, SITES, Simulation } from '../simulation.ts';

/** The first seat collects, unless it says that it lacks connections. */
const [OTHERS, SEAT, FOLLOWER] = [['0', '1'], '2', '3'];
/** Of each of four members: a presence, a note or an offer, a wish, and two votes in five turns. */
const MAX_NOTES = 4 * 13;
const WEIGHTS = new Map(
  [1, -3e38, 3e38, 1e-40, Number.NaN]
    .map((one) => bytesOf(new Float32Array(SITES).fill(one)))
    .map((one) => [sha256(one), one]),
);
const KEY = new TurnKey().publicKey;

const some = <T extends object>(fields: { [K in keyof T]: fc.Arbitrary<T[K]> }, required: (keyof T)[] = []) =>
  fc.record(fields, { requiredKeys: required, noNullPrototype: true });
const mostly = <T>(usual: fc.Arbitrary<T>, rare: fc.Arbitrary<T>) => fc.oneof({ arbitrary: usual, weight: 9 }, rare);
const amount = mostly(fc.nat(3), fc.constant(1e15));
const digest = mostly(fc.constantFrom(...[...WEIGHTS.keys()].slice(0, -1)), fc.constantFrom(HIDDEN, ...WEIGHTS.keys()));
const [flag, loss] = [fc.constant(true), fc.constantFrom(0, 1, -1e30, 1e30, 1e-300)];
const names = fc.subarray(['north', 'south', '__proto__', '']);
const totals = fc.dictionary(fc.constantFrom(...TOTAL_NAMES), fc.constantFrom(0, 0.1, 7, 1e30), {
  noNullPrototype: true,
});
const result = { digest, age: amount, members: names };
const measured = some({ ...result, loss }, ['digest', 'age', 'members', 'loss']);
const moments = some({ first: digest, steps: amount, second: digest }, ['first', 'steps']);
const before = some({ digest, members: names, moments }, ['digest', 'members']);
const state = some(
  {
    ...{
      round: amount,
      firstAge: amount,
      comparedAge: amount,
      rowsAge: amount,
      best: measured,
      due: measured,
      moments,
    },
    result: some(result, ['digest', 'age', 'members']),
    members: fc.array(some({ name: fc.constantFrom('north', 'south'), rounds: amount }, ['name', 'rounds']), {
      maxLength: 2,
    }),
    summed: some({ rows: amount, before, harmful: amount, harmfulInRow: mostly(fc.nat(2), amount), totals }),
  },
  ['round', 'firstAge', 'comparedAge', 'rowsAge', 'result', 'members'],
);
const lock = some({ state, turn: amount, votes: fc.constant([]) }, ['state', 'turn', 'votes']);
const tests = fc.array(fc.constantFrom(...TOTAL_NAMES), { maxLength: 7 });
const key = fc.oneof(fc.uint8Array({ maxLength: 33 }), fc.uint8Array({ minLength: 32, maxLength: 32 }));
const flags = { trains: flag, hasRows: flag, measures: flag };
const masked = fc.oneof(
  { arbitrary: some({ unreached: fc.constantFrom(0, 0, 0, 1e15), rowsAge: amount }), weight: 12 },
  some({ ...flags, key, tests }),
  some({ lock, start: state, after: digest }),
);
const losses = some({ result: loss, rival: loss }, ['result', 'rival']);
const offer = some({
  weights: digest,
  rows: fc.constantFrom(0, 5, 1e12),
  losses,
  isHarmed: flag,
  totals,
  rowsAge: amount,
});
const stray = fc.oneof(
  some({ kind: fc.constant('wish'), turn: amount }, ['kind', 'turn']),
  some({ kind: fc.constant('masked'), turn: amount, key, unreached: amount, ...flags }, [
    'kind',
    'turn',
    'key',
    'unreached',
  ]),
  some({ kind: fc.constant('offer'), at: amount, attempt: fc.string(), start: state, totals }, ['kind', 'at']),
  some({ attempt: fc.string(), at: amount }, ['at']).map((one) => ({
    ...one,
    kind: 'presence',
    answers: [],
    rowsAge: 0,
    isFailing: false,
  })),
);
const item = some({ kind: fc.constantFrom('part', 'total'), of: amount, slice: amount }, ['kind', 'of', 'slice']);
const figure = fc.constantFrom(0, -1, 1, 300, 1e-25, 6e13, 2 ** 182, -(2 ** 182));
/** What they do in one letter, and in one reply to a request for an item. */
const move = fc.record({
  ...{
    masked: fc.tuple(masked, masked),
    offer,
    item,
    stray: fc.option(stray, { freq: 2 }),
    author: fc.constantFrom(...OTHERS, FOLLOWER),
  },
  ...{
    rows: mostly(fc.constantFrom(1, 300, 6e13), figure),
    figure,
    byte: fc.nat(255),
    extra: mostly(fc.constant(0), fc.constantFrom(-1, 4)),
  },
});
type Move = typeof move extends fc.Arbitrary<infer T> ? T : never;

/** @returns the round that the seat has reached */
async function play(start: object | null, moves: readonly Move[]): Promise<number> {
  const simulation = new Simulation(4, { learning: { secureSum: true } });
  const { clock, nodes } = simulation;
  const seat = nodes[2]!;
  const signed = new Map<string, readonly Note[]>();
  let [count, attempt] = [0, ''];
  const next = (): Move => moves[count++ % moves.length]!;
  const echo = (note: Note, now: Move, at: number): Note => {
    if (note.kind !== 'masked') return note;
    const drawn = (index: number) =>
      ({ ...note, unreached: 0, key: KEY, ...(note.start && start && { start }), ...now.masked[index] }) as Note;
    const turn = `${note.round} ${note.turn}`;
    return signed.set(turn, signed.get(turn) ?? [drawn(0), drawn(1)]).get(turn)![at]!;
  };
  const send = async (peer: string, { heading, letter }: Mail, signal: AbortSignal): Promise<Mail> => {
    await clock.sleep(5, signal);
    const [now, round, own] = [
      next(),
      seat.state?.round ?? 0,
      letter!.notes.filter(({ author }) => author === SEAT).map(noteIn),
    ];
    const group = { id: heading!.group } as never;
    const sign = (author: string, note: object) => new Notary(group, keysOf(author)).sign(note as Note).envelope;
    for (const note of own) if (note.kind === 'presence') attempt = note.attempt ?? '';
    const head = {
      kind: 'offer',
      round,
      at: count,
      via: SEAT,
      attempt,
      ...(seat.state && { after: idOf(seat.state) }),
    };
    const notes =
      peer === FOLLOWER
        ? [sign(peer, { ...head, ...now.offer })]
        : own.map((note) => sign(peer, echo(note, now, OTHERS.indexOf(peer))));
    if (now.stray && count % 16 === 0) notes.push(sign(now.author, { round: round + (now.byte % 2), ...now.stray }));
    return { heading: heading!, letter: { notes, unreached: [] } };
  };
  let attempts = 0;
  const askCollector = async (peer: string, wanted: Wanted, signal: AbortSignal): Promise<Uint8Array> => {
    await clock.sleep(5, signal);
    const now = next();
    const asked = seat.loop!.common!.answerCollector(peer, { ...wanted, item: now.item }, signal);
    asked.catch((error: unknown) => signal.aborted || simulation.errors.push(error));
    const part = await seat.loop!.common!.answerCollector(
      peer,
      { ...wanted, item: { ...wanted.item, kind: 'part' } as never },
      signal,
    );
    const bytes = (part?.length ?? 32 * (1 + (attempts++ % 4))) + now.extra;
    if ('of' in wanted.item && wanted.item.of === 1) return new Uint8Array(bytes).fill(now.byte);
    return bytesOf(encodeWide([now.rows, ...Array(8).fill(now.figure)])).slice(0, bytes);
  };
  simulation.fleet = ownersOf(['east', 'south', 'north', 'north'], [3]);
  seat.trainMs = 1;
  seat.options = { send, askCollector, isConnected: () => true, fetchPart: async (_, one) => WEIGHTS.get(one) };
  seat.options = { ...seat.options, onSettled: (settled) => void stateSchema.parse(settled) };
  simulation.start(seat);
  await simulation.until(() => seat.state?.isOver === true, 2500);

  const { common } = seat.loop!;
  const round = seat.state?.round ?? 0;
  const has = { age: 0, round, tags: [] };
  const { letter } = common!.answer('1', { ...common!.answer('1', {}), letter: { notes: [], unreached: [], has } });
  expect(letter!.notes.length).toBeLessThanOrEqual(MAX_NOTES);
  expect(() => JSON.stringify(common!.status)).not.toThrow();
  expect(decodeRecord(await seat.disk.readFile('/m/record'))).toBeDefined();
  seat.stop();
  return round;
}

describe('a seat with masks', () => {
  it('survives any signed notes, offers, starts and items, and keeps a record that it can read', async () => {
    const rounds: number[] = [];
    await fc.assert(
      fc.asyncProperty(
        fc.option(state, { freq: 3 }),
        fc.array(move, { minLength: 7, maxLength: 7 }),
        async (start, moves) => {
          rounds.push(await play(start, moves));
        },
      ),
      { numRuns: 40 },
    );
    expect(rounds.filter((round) => round > 1).length).toBeGreaterThan(rounds.length / 5);
  });

  it('prepares no state with a count beyond its limit', async () => {
    const [digest] = WEIGHTS.keys();
    const members = [{ name: 'north', rounds: 1e15 }];
    const start = {
      round: 0,
      firstAge: 0,
      comparedAge: 0,
      rowsAge: 0,
      result: { digest, age: 0, members: [] },
      members,
    };
    const plain = { masked: [{}, {}], offer: {}, stray: null, author: '1', rows: 300, figure: 1, byte: 0, extra: 0 };
    expect(await play(start, [{ ...plain, item: { kind: 'part', of: 0, slice: 0 } } as Move])).toBe(1);
  });
});
