import { createHash } from 'node:crypto';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encode, MalformedError } from '../../../../src/lib/codec/index.ts';
import { type Address, addressOfKey, type Hex, toHex } from '../../../../src/market/chain/index.ts';
import {
  Board,
  type Body,
  decodeCertified,
  Electorate,
  encodeCertified,
  endOf,
  mayGoOn,
  nextStep,
  StatementVotes,
  signMessage,
  turnAt,
} from '../../../../src/market/settlement/index.ts';
import { generateIdentity, parseIdentity } from '../../../../src/network/membership/index.ts';
import { generateStakeKey, StakeKey, voteDigest } from '../../../../src/network/trust/index.ts';
import { chainOf, sheetOf, versionOf, word } from './fixtures.ts';

const chain = chainOf();
const digest = (_: unknown, value: unknown): Hex => toHex(createHash('sha256').update(encode(value)).digest());
const voters = await Promise.all(
  [0, 1, 2, 3].map(async () => {
    const stake = new StakeKey(generateStakeKey());
    const identity = parseIdentity((await generateIdentity()).key);
    return { identity, stake, stakeKey: stake.publicKey, key: addressOfKey(stake.publicKey) };
  }),
).then((all) => all.sort((a, b) => (a.key < b.key ? -1 : 1)));
const electorate = new Electorate({ period: 0, weights: voters.map(({ key }) => ({ key, weight: 1 })) });
const votes = new StatementVotes(chain, electorate, { accountsDigest: digest, statementVersion: digest });
const voterOf = (peer: string) => voters.find(({ identity }) => identity.peerId === peer);

const proposal = (n: number) => votes.proposalOf({ members: [], verdicts: [], reports: [], versions: [versionOf(n)] });
const message = (by: number, body: Body, period = 0) =>
  signMessage({ network: chain.network, period, body }, voters[by]!.identity);
const vote = (by: number, version: Hex) => {
  const { stake, stakeKey } = voters[by]!;
  return message(by, { kind: 'vote', version, signature: stake.sign(voteDigest(votes.voteFor(version, stakeKey))) });
};
const boardOf = (...messages: readonly Uint8Array[]): Board => {
  const board = new Board(votes);
  for (const bytes of messages) board.add(bytes, voterOf, 10);
  return board;
};

describe('a board', () => {
  const proposed = proposal(1);
  const version = votes.versionOf(proposed)!;
  const proposing = message(0, { kind: 'proposal', turn: 0, ...proposed });

  it('has a certified statement with more than two thirds of the weight, which others can check', () => {
    const board = boardOf(proposing, vote(0, version), vote(1, version));
    expect(board.certified()).toBeUndefined();
    board.add(vote(3, version), voterOf, 0);
    const certified = decodeCertified(encodeCertified(board.certified()!));
    expect(votes.isCertified(certified)).toBe(true);
    const [first, second] = certified.signatures;
    expect(votes.isCertified({ ...certified, signatures: [first!, second!, second!] })).toBe(false);
    expect(votes.isCertified({ ...certified, accounts: proposal(2).accounts })).toBe(false);
    expect(votes.isCertified({ ...certified, ...proposal(2) })).toBe(false);
  });

  it('finds two votes for one period', () => {
    expect(boardOf(vote(1, word(1)), vote(1, word(2))).evidence()).toMatchObject([
      { a: { vote: { model: 'settlement', age: 0, voter: voters[1]!.stakeKey } } },
    ]);
  });

  it('counts no sheet of an author that has sent two', () => {
    const sheets = [[1], [2], [3]].map((done) => message(1, { kind: 'sheet', sheet: sheetOf({ done }) }));
    const board = boardOf(...sheets, message(2, { kind: 'sheet', sheet: sheetOf() }));
    expect([...board.sheets().keys()]).toEqual([voters[2]!.key]);
    expect(board.messages.size).toBe(3);
  });

  it('ignores proposals out of turn, messages for other periods and far turns, and wrong votes', () => {
    const board = boardOf(
      message(1, { kind: 'proposal', turn: 0, ...proposed }),
      message(0, { kind: 'proposal', turn: 0, ...proposed, accounts: proposal(2).accounts }),
      message(1, { kind: 'approval', turn: 0, version }, 1),
      message(1, { kind: 'approval', turn: 11, version }),
      message(1, { kind: 'vote', version, signature: new Uint8Array(64).fill(1) }),
    );
    expect(board.messages.size).toBe(0);
  });

  it('refuses a message that was changed on its way', () => {
    expect(() => boardOf(proposing.map((byte, at) => (at === 200 ? byte ^ 1 : byte)))).toThrow(MalformedError);
  });
});

describe('voters', () => {
  type Said = { readonly kind: 'proposal' | 'approval' | 'commit' | 'vote'; key: Address; turn: number; version: Hex };
  const proposals = new Map([0, 1, 2, 3, 4].map((n) => [votes.versionOf(proposal(n))!, proposal(n)]));
  const versions = [...proposals.keys()];

  /** Without signatures, which would take most of the time. Voter 0 says what it likes to whom it likes. */
  function simulation() {
    const boards = [1, 2, 3].map(() => Object.assign(new Board(votes), { proposed: (v: Hex) => proposals.get(v) }));
    const said: Said[][] = [[], [], []];
    const heard = boards.map(() => new Set<Said>());
    const tell = (to: number, one: Said): void => {
      if (heard[to]!.has(one)) return;
      heard[to]!.add(one);
      if (one.kind === 'vote') boards[to]!.signed.push(one as never);
      else boards[to]!.stances[one.kind].push(one);
    };
    const act = (at: number, turn: number): void => {
      const { key } = voters[at + 1]!;
      const next = () => nextStep(boards[at]!, { self: key, turn, accepts: () => true });
      for (let step = next(); step !== undefined; step = next()) {
        const again = step.kind === 'proposal' ? step.again && votes.versionOf(step.again) : step.version;
        const one = { turn, ...step, key, version: again ?? versions[at + 2]! };
        said[at]!.push(one);
        tell(at, one);
      }
    };
    const pass = (from: number, to: number) => {
      for (const one of heard[from]!) tell(to, one);
    };
    const settle = (turn: number): void => {
      for (let round = 0; round < 5; round++)
        for (const from of [0, 1, 2]) {
          act(from, turn);
          for (const to of [0, 1, 2]) pass(from, to);
        }
    };
    const signed = () => said.flat().flatMap(({ kind, version }) => (kind === 'vote' ? [version] : []));
    return { tell, act, pass, settle, signed, said };
  }

  it('sign in the next turn if the first proposer is silent', () => {
    const { settle, signed } = simulation();
    settle(0);
    expect(signed()).toEqual([]);
    settle(1);
    expect(signed()).toEqual([versions[2], versions[2], versions[2]]);
  });

  it('all sign the same, whatever a quarter says and however messages are delayed', () => {
    const honest = fc.nat(2);
    const event = fc.record({ from: honest, to: honest, lie: fc.nat(7), isLater: fc.nat(5).map((n) => n === 0) });
    const property = fc.property(fc.array(event, { minLength: 20, maxLength: 60 }), (events) => {
      const { tell, act, pass, settle, signed, said } = simulation();
      const { key } = voters[0]!;
      let turn = 0;
      for (const { from, to, lie, isLater } of events) {
        if (isLater) turn += 1;
        if (lie < 2 && turn % 4 === 0) tell(to, { kind: 'proposal', key, turn, version: versions[lie]! });
        // It supports whatever this voter has said.
        for (const one of lie % 2 === 0 ? said[to]! : []) if (one.kind !== 'proposal') tell(to, { ...one, key });
        if (lie > 3) pass(from, to);
        act(to, turn);
      }
      for (let more = 1; more <= 5; more++) settle(turn + more);
      expect(new Set(signed()).size).toBe(1);
    });
    fc.assert(property, { numRuns: 100 });
  });
});

it.each([
  [20, 5],
  [86_400, 30],
])(
  'with periods of %i s, the first turn is over within seconds, and there are more than %i',
  (periodSeconds, turns) => {
    const calendar = { genesis: 1000, periodSeconds };
    const at = (ms: number) => turnAt(calendar, 3, endOf(calendar, 3) + ms);
    expect(at(0)).toBe(-1);
    expect(at(20_000)).toBeGreaterThan(0);
    expect(at(periodSeconds * 1000) + 1).toBeGreaterThan(turns);
  },
);

it('a vote goes on into later periods only if they are short, and never until its statement expires', () => {
  const lasts = (periodSeconds: number) =>
    [11, 14, 15].map((ended) => mayGoOn({ genesis: 0, periodSeconds }, 10, ended));
  expect([lasts(1), lasts(20), lasts(3600)]).toEqual([
    [true, true, false],
    [true, true, false],
    [false, false, false],
  ]);
});
