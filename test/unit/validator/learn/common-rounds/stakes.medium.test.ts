import { describe, expect, it } from 'vitest';
import {
  type Evidence,
  type SetVote,
  SignerRefusedError,
  StakeKey,
  verifyEvidence,
  voteDigest,
} from '../../../../../src/network/trust/index.ts';
import { Notary } from '../../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import { type Fleet, groupOf } from '../../../../../src/validator/learn/loops/common-rounds/settings.ts';
import { StakeSigner } from '../../../../../src/validator/learn/loops/common-rounds/stake-signer.ts';
import { silent } from '../../fixtures.ts';
import { noteIn } from './schedules.ts';
import { keysOf, Node, ownersOf, Simulation } from './simulation.ts';

const STAKES = [1, 2, 3, 4].map((secret) => new StakeKey(new Uint8Array(32).fill(secret)));
const stakeOf = ({ peerId }: { readonly peerId: string }): StakeKey => STAKES[Number(peerId)]!;

function fleetOf(node: Node, owners = 4, isOnChain = true) {
  const fleet = ownersOf([...'abcd'].slice(0, owners))(node);
  return { ...fleet, isOnChain, seats: fleet.seats!.map((seat) => ({ ...seat, stakeKey: stakeOf(seat).publicKey })) };
}

const groupIn = (fleet: Fleet, run = 'c'.repeat(64)) => groupOf(fleet, { uid: 'model', run }, '2/3');

class Study extends Simulation {
  readonly doubleVotes: Evidence[] = [];
}

/** @param check may refuse a vote, as a signer does */
function onChain(node: Node, { clock, doubleVotes, lies }: Study, check = (_vote: SetVote): void => undefined): Node {
  const signNote = async (vote: SetVote): Promise<Uint8Array> => {
    check(vote);
    return stakeOf(node).sign(voteDigest(vote));
  };
  const signer = new StakeSigner({ signNote, sleep: clock.sleep, log: silent });
  node.options = {
    keys: { ...keysOf(node.peerId), signVote: signer.sign.bind(signer) },
    fleet: () => fleetOf(node),
    isFailing: () => signer.isWaiting,
    onLie: (lie) => void ('seat' in lie ? lies.push({ lie, finder: node.peerId }) : doubleVotes.push(lie)),
    isConvicted: (peerId) => doubleVotes.some(({ a }) => a.vote.voter === stakeOf({ peerId }).publicKey),
  };
  return node;
}

function study(learning = {}): Study {
  const simulation = new Study(4, { rounds: 4, learning });
  for (const node of simulation.nodes) onChain(node, simulation);
  return simulation;
}

describe('on a chain', () => {
  it('two offers are a double vote, and no accusation besides', async () => {
    const simulation = study();
    const { nodes, doubleVotes, lies } = simulation;
    const liar = nodes[3]!;
    liar.isHonest = false;
    liar.forge = (mail, to) => {
      if (mail.letter === undefined) return mail;
      const notary = new Notary(groupIn(fleetOf(liar), liar.loop!.common!.claim?.run), keysOf(liar.peerId));
      const notes = mail.letter.notes.map((envelope) => {
        const note = noteIn(envelope);
        if (envelope.author !== liar.peerId || note.kind !== 'offer' || note.round !== 2) return envelope;
        const other = notary.sign({ ...note, rows: 50 + Number(to) }, envelope.attached);
        const { vote } = notary.stakeIn({ ...other, envelope: { ...envelope, ...other.envelope } })!;
        return { ...other.envelope, staked: stakeOf(liar).sign(voteDigest(vote)) };
      });
      return { ...mail, letter: { ...mail.letter, notes } };
    };
    simulation.start(...nodes);
    expect(await simulation.until(simulation.isOver)).toBe(true);
    const proven = new Set(doubleVotes.map((one) => verifyEvidence(one) && one.a.vote.voter));
    expect([[...proven], lies]).toEqual([[stakeOf(liar).publicKey], []]);
    expect(nodes[0]!.state!.result).toMatchObject({ age: 4, members: [...'abc'] });
  });

  it.each([{}, { secureSum: true }])(
    'a seat that restarts signs no two votes for a turn, and counts in each round, with %j',
    async (learning) => {
      const simulation = study(learning);
      const [first] = simulation.nodes as [Node];
      const signed: SetVote[] = [];
      onChain(first, simulation, (vote) => void signed.push(vote));
      simulation.start(...simulation.nodes);
      for (const votes of [1, 5, 9]) {
        await simulation.until(() => signed.length >= votes);
        first.stop();
        first.rows += 1;
        simulation.start(first);
      }
      await simulation.until(simulation.isOver);
      const count = (of: (vote: SetVote) => string): number => new Set(signed.map(of)).size;
      expect(count(({ model, age, version }) => `${model} ${age} ${version}`)).toBe(
        count((it) => `${it.model} ${it.age}`),
      );
      expect(first.state!.members.map(({ rounds }) => rounds)).toEqual([4, 4, 4, 4]);
    },
  );

  it.each([
    ['is waited for', 5_000, 4],
    ['is left out like one that is away', Number.POSITIVE_INFINITY, 0],
  ])('a seat whose signer has stopped %s', async (_, untilMs, rounds) => {
    const simulation = study();
    const { nodes, clock } = simulation;
    onChain(nodes[3]!, simulation, () => {
      if (clock.now < untilMs) throw new SignerRefusedError('HistoryGap', 'a gap');
    });
    simulation.start(...nodes);
    expect(await simulation.until(() => nodes[0]!.state?.isOver === true, 35_000)).toBe(true);
    expect(nodes[0]!.state!.members.find(({ name }) => name === 'd')?.rounds ?? 0).toBe(rounds);
  });
});

describe('the signature of a stake key', () => {
  const vote = { kind: 'prepare', round: 1, turn: 0, after: 'a'.repeat(64), id: 'b'.repeat(64) } as const;
  const notaryOf = (key: StakeKey, ...fleet: [owners?: number, isOnChain?: boolean]): Notary =>
    new Notary(groupIn(fleetOf(new Node('0'), ...fleet)), {
      ...keysOf('0'),
      signVote: async (one) => key.sign(voteDigest(one)),
    });
  const envelopeOf = async (notary: Notary, change = {}) =>
    (await notary.withStake(notary.sign({ ...vote, ...change }), new AbortController().signal))!.envelope;

  it('must be that of the author, for that very note', async () => {
    const notary = notaryOf(STAKES[0]!);
    const [right, bare] = [await envelopeOf(notary), notary.sign(vote).envelope];
    const wrong = [bare, await envelopeOf(notaryOf(STAKES[1]!))];
    for (const change of [{ turn: 1 }, { kind: 'commit' }, { id: 'd'.repeat(64) }])
      wrong.push({ ...bare, staked: (await envelopeOf(notary, change)).staked! });
    expect(notary.open(right)).toMatchObject(vote);
    expect(wrong.flatMap((envelope) => notary.open(envelope) ?? [])).toEqual([]);
  });

  it.each([
    ['without a chain', 4, false],
    ['between two owners', 2, true],
  ])('is not asked for %s', async (_, owners, isOnChain) => {
    const notary = notaryOf(STAKES[0]!, owners, isOnChain);
    const envelope = await envelopeOf(notary);
    expect([envelope.staked, notary.open(envelope)?.kind]).toEqual([undefined, 'prepare']);
  });
});
