import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { encode, unlessMalformed } from '../../../../../src/lib/codec/index.ts';
import { sha256OfJson } from '../../../../../src/ml/learning/index.ts';
import { generateIdentity } from '../../../../../src/network/membership/index.ts';
import { Newcomer } from '../../../../../src/validator/learn/loops/common-rounds/agreement/newcomer.ts';
import {
  Notary,
  type Note,
  type Proof,
  type Signed,
} from '../../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import { originOf } from '../../../../../src/validator/learn/loops/common-rounds/agreement/record.ts';
import { Voting, type VotingNote } from '../../../../../src/validator/learn/loops/common-rounds/agreement/voting.ts';
import { identityKeys } from '../../../../../src/validator/learn/loops/common-rounds/identity-keys.ts';
import { ROUND_NOTES_PROTOCOL } from '../../../../../src/validator/learn/loops/common-rounds/protocols.ts';
import { firstState, idOf, type State } from '../../../../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { groupOf } from '../../../../../src/validator/learn/loops/common-rounds/settings.ts';
import { fleetOf, keysOf, Simulation } from './simulation.ts';

const group = groupOf(fleetOf(4), { uid: 'uid', run: 'run' }, '2/3');
const notaryOf = (peer: string): Notary => new Notary(group, keysOf(peer));
const stateOf = (digit: string): State => ({ ...firstState({ digest: digit.repeat(64), age: 0 }), round: 1 });
const [A, B] = [stateOf('a'), stateOf('b')];
const vote = (kind: 'prepare' | 'commit', turn: number, state: State): Note => ({
  kind,
  round: 0,
  turn,
  id: idOf(state),
});
const proofOf = (kind: 'prepare' | 'commit', turn: number, state: State, peers: string): Proof => ({
  ...{ state, turn },
  votes: [...peers].map((peer) => notaryOf(peer).sign(vote(kind, turn, state)).envelope),
});

describe('a voter', () => {
  const options = { group, self: '0', round: 0, turnMs: 1000 };
  const hear = (voting: Voting, peers: string, note: Note): void => {
    for (const peer of peers) voting.add(notaryOf(peer).sign(note) as VotingNote);
  };
  function notesOf(voting: Voting, checked?: State, now = 0): Note[] {
    const note = voting.next({ now, hasOffers: true, checked });
    if (note === undefined) return [];
    hear(voting, '0', note);
    return [note, ...notesOf(voting, checked, now)];
  }

  it('commits what a quorum has prepared, and decides what a quorum has committed', () => {
    const voting = new Voting(options);
    hear(voting, '1', vote('prepare', 0, A));
    hear(voting, '2', vote('prepare', 0, B));
    expect(notesOf(voting, A)).toEqual([vote('prepare', 0, A)]);
    hear(voting, '3', vote('prepare', 0, A));
    expect(notesOf(voting, A)).toEqual([vote('commit', 0, A)]);
    hear(voting, '11', vote('commit', 0, A));
    expect(voting.decision).toBeUndefined();
    hear(voting, '3', vote('commit', 0, A));
    expect(notaryOf('2').proves(voting.decision!, 'commit')).toBe(true);
  });

  it('repeats its vote after a restart, whatever it computes then', () => {
    const voting = new Voting(options);
    notesOf(voting, A);
    expect(notesOf(new Voting(options, voting.promises), B)).toEqual([vote('prepare', 0, A)]);
  });

  it.each([
    [undefined, false],
    [1, false],
    [2, true],
  ])('with a lock of turn 1, takes another state with a lock of turn %s: %s', (turn, takes) => {
    const voting = new Voting(options, { turn: 3, wish: 3, lock: proofOf('prepare', 1, A, '012') });
    const lock = turn === undefined ? {} : { lock: proofOf('prepare', turn, B, '123') };
    hear(voting, '3', { kind: 'proposal', round: 0, turn: 3, offers: [], ...lock });
    expect(notesOf(voting, B).some(({ kind }) => kind === 'prepare')).toBe(takes);
  });

  it('is not hurried by one wish, and joins those of two', () => {
    const voting = new Voting(options);
    hear(voting, '1', { kind: 'wish', round: 0, turn: 900 });
    expect(notesOf(voting)).toEqual([]);
    hear(voting, '2', { kind: 'wish', round: 0, turn: 2 });
    expect(notesOf(voting)).toEqual([{ kind: 'wish', round: 0, turn: 2 }]);
    expect(voting.promises.turn).toBe(2);
  });

  it('keeps few of the notes that a peer sends for far turns', () => {
    const voting = new Voting(options);
    for (let turn = 0; turn < 100; turn++) hear(voting, '1', vote('prepare', turn, A));
    expect(voting.notes).toHaveLength(3);
  });
});

describe('a voter without a record', () => {
  function answered(...answers: readonly Partial<Note<'presence'>>[]): Newcomer {
    const newcomer = new Newcomer({
      group,
      self: '0',
      nonce: 'new',
      absentMs: 1000,
      knowsLocks: false,
      own: { round: 0 },
    });
    for (const [at, answer] of answers.entries())
      newcomer.hear({ author: `${at + 1}`, round: 5, answers: ['new'], ...answer } as Signed<'presence'>, 0);
    return newcomer;
  }

  it('votes once all have answered, but in no round that one of them has left', () => {
    expect(answered({}, {}, {}).isSure(5, 0)).toBe(true);
    expect(answered({}, {}, { answers: ['old'] }).isSure(5, 0)).toBe(false);
    expect(answered({}, {}, { round: 6 }).mayPrepare(5, 9, 0, () => true)).toBe(false);
  });

  it('only follows all others in a round that has votes', () => {
    const newcomer = answered({}, { votedIn: 1 }, {});
    expect([newcomer.isSure(5, 0), newcomer.isSure(6, 0)]).toEqual([false, true]);
    expect([0, 1].map((turn) => newcomer.mayPrepare(5, turn, 0, () => true))).toEqual([false, true]);
    expect(newcomer.mayPrepare(5, 1, 0, (peer) => peer !== '3')).toBe(false);
  });

  it('stops waiting for a silent voter only if a quorum has answered', () => {
    expect([answered({}, {}).isSure(5, 1000), answered({}).isSure(5, 1e9)]).toEqual([true, false]);
  });
});

describe('notes', () => {
  it('prove a decision only with the commits of a quorum of the same group', () => {
    const notary = notaryOf('0');
    const proof = proofOf('commit', 0, A, '123');
    const forged = [
      { ...proof, state: B },
      { ...proof, turn: 1 },
      proofOf('prepare', 0, A, '123'),
      proofOf('commit', 0, A, '1129'),
    ];
    expect([proof, ...forged].map((one) => notary.proves(one, 'commit'))).toEqual([true, false, false, false, false]);
    expect(
      new Notary(groupOf(fleetOf(4), { uid: 'uid', run: 'other' }, '2/3'), keysOf('0')).proves(proof, 'commit'),
    ).toBe(false);
  });

  it('prove a start to a later group of the same Model, also from a record of release 0.6.0', () => {
    const later = (uid: string) =>
      new Notary(groupOf({ ...fleetOf(4), agreement: 2 }, { uid, run: 'run' }, '2/3'), keysOf('0'));
    const stored = { ...group, id: sha256OfJson(['test', 'run', '2/3', group.voters]) };
    const originBy = (signed: typeof group, peers: string, circle?: string) => {
      const votes = [...peers].map((peer) => new Notary(signed, keysOf(peer)).sign(vote('commit', 0, A)).envelope);
      return originOf({
        run: 'run',
        group: signed.id,
        ...(circle && { circle }),
        state: A,
        decided: { turn: 0, votes },
        isSure: true,
      })!;
    };
    const proves = (origin: ReturnType<typeof originBy>, uid = 'uid') =>
      later(uid).startIn({ name: 'v0', start: A, origin }, 1)[0]!.decided;
    expect([originBy(group, '12', group.circle), originBy(stored, '123')].map((one) => proves(one))).toEqual(
      Array(2).fill({ state: A, isSameRun: true }),
    );
    expect([
      proves(originBy(group, '19', group.circle)),
      proves(originBy(group, '123', group.circle), 'other'),
    ]).toEqual([undefined, undefined]);
  });

  it('are refused from strangers, in the name of others, and with further fields', () => {
    const note = vote('commit', 0, A);
    const { envelope } = notaryOf('1').sign(note);
    const padded = notaryOf('1').sign(Object.assign({ more: 1 }, note)).envelope;
    const all = [envelope, { ...envelope, author: '2' }, notaryOf('9').sign(note).envelope, padded];
    expect(all.map((one) => notaryOf('0').open(one)?.kind)).toEqual(['commit', undefined, undefined, undefined]);
  });

  it('are signed with the key in the peer id', async () => {
    const [a, b] = [identityKeys((await generateIdentity()).key), identityKeys((await generateIdentity()).key)];
    const signature = a.sign(encode('text'));
    expect(b.verify(a.self, encode('text'), signature)).toBe(true);
    expect(b.verify(b.self, encode('text'), signature)).toBe(false);
    expect(b.verify(a.self, encode('other'), signature)).toBe(false);
    expect(b.verify(a.self, encode('text'), signature.subarray(1))).toBe(false);
  });

  it.each([1, 2, 3])(
    'with changed bytes, signed or not, do not keep the others from ending (seed %i)',
    async (seed) => {
      const [simulation, random] = [new Simulation(4, { seed }), seeded(seed)];
      const spoil = (bytes: Uint8Array): Uint8Array =>
        random() < 0.5 ? bytes : bytes.with(Math.floor(random() * bytes.length), Math.floor(random() * 256));
      const { request } = ROUND_NOTES_PROTOCOL;
      const liar = Object.assign(simulation.nodes[3]!, { isHonest: false });
      liar.forge = ({ heading, letter }) => {
        if (heading === undefined || letter === undefined) return {};
        const notes = letter.notes.map((note) => {
          const body = spoil(note.body);
          const signed = Buffer.concat([Buffer.from(`murmuration common round 1\n${heading.group}\n`), body]);
          return { ...note, author: '3', body, signature: keysOf('3').sign(signed) };
        });
        const bytes = spoil(request.encode({ model: 'model', heading, letter: { ...letter, notes } }));
        return unlessMalformed(() => request.decode(bytes)) ?? {};
      };
      simulation.start(...simulation.nodes);
      expect(await simulation.until(simulation.isOver)).toBe(true);
    },
  );
});
