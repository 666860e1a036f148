import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { decodeSignedCharter, openCharter } from '../../../../src/network/membership/index.ts';
import { StakeKey, voteDigest } from '../../../../src/network/trust/index.ts';
import { planCalls } from '../../../../src/operator/chain/calls.ts';
import { ProvenEvidence } from '../../../../src/operator/reports/proven-evidence.ts';
import { Links } from '../../../../src/validator/learn/loops/common-rounds/agreement/links.ts';
import { Notary } from '../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import { patient } from '../../../time-limits.ts';
import { TOKEN } from '../../market/chain/anvil.ts';
import { patients } from '../../ml/learning/wards.ts';
import { agreedModel, untilFinal, WARDS } from '../common-rounds/members.ts';
import { eventually } from '../flock.ts';
import { Consortium, JOINT_ID } from '../joint/consortium.ts';
import { type Egg, keyOf, Stage } from './stage.ts';

/** This seat sends a second offer with other rows after the one of round 2. Its signer would refuse that, so it reads the stake key. */
async function signTwice({ member, folder }: Egg): Promise<void> {
  const key = new StakeKey(await readFile(join(folder, 'stake.key')));
  const [staking, spread] = [vi.spyOn(Notary.prototype, 'withStake'), Links.prototype.spread];
  const spreading = vi.spyOn(Links.prototype, 'spread').mockImplementation(function (this: Links, note, from) {
    spread.call(this, note, from);
    if (note.kind !== 'offer' || note.round !== 2 || note.author !== member.peerId || from !== undefined) return;
    const notary = staking.mock.contexts[
      staking.mock.calls.findLastIndex(([one]) => one.author === note.author)
    ] as Notary;
    const { author: _author, envelope: _envelope, ...offer } = note;
    const second = notary.sign({ ...offer, rows: 1 });
    const withStake = (staked: Uint8Array) => ({ ...second, envelope: { ...second.envelope, staked } });
    const vote = notary.stakeIn(withStake(new Uint8Array()))?.vote;
    spread.call(this, vote === undefined ? second : withStake(key.sign(voteDigest(vote))));
  });
  onTestFinished(() => {
    for (const spy of [staking, spreading]) spy.mockRestore();
  });
}

// Among three equal owners, the others have no quorum for a verdict, or for rounds until they agree to go on without the liar.
it.each([
  { names: 'abc', left: 0 },
  { names: 'abcd', left: 24 },
])(
  'of the owners $names, one that signs two offers loses its deposit down to $left %, and the others finish',
  { timeout: patient(180_000) },
  async ({ names, left }) => {
    await using consortium = new Consortium(agreedModel(WARDS));
    const owners = await Promise.all(
      [...names].map((name, at) => consortium.owner(name, 'exposed', [patients(at + 1, 200 + 100 * at)])),
    );
    const [honest, liar] = [owners.slice(0, -1), owners.at(-1)!.birds[0]];
    const seats = owners.map(({ birds: [seat] }) => seat);
    const deposits = seats.map((seat) => [seat, 100] as const);
    await using stage = await Stage.open(deposits, { model: 'another', pay: 'audits', network: JOINT_ID });
    await signTwice(liar);
    consortium.isOnChain = true;
    for (const { flock } of owners) flock.chain = { ...(await stage.charter()), work: [] };
    await consortium.agree(owners);
    await Promise.all(owners.map((owner) => consortium.start(owner, { now: stage.now })));

    // What the operator of an honest owner does with the reports of its seat.
    const { flock, operator, birds } = honest[0]!;
    const charter = await openCharter(decodeSignedCharter(await readFile(flock.charterFile)), {
      authority: flock.authority,
      network: 'test/default',
    });
    const proven = new ProvenEvidence();
    const found = await eventually('the evidence', 90, async () => {
      proven.add(operator.reports.get(birds[0].name)?.evidence ?? [], charter);
      return proven.against(liar.member.stakeKey);
    });
    expect(found.model).toBe(`${charter.models[0]!.name}/round`);
    const { sender, address: account } = stage.market.owner;
    const world = {
      view: await stage.view(),
      now: stage.now(),
      statements: [],
      owners: { place: 0, count: 1 },
      account,
    };
    for (const call of planCalls({ ...world, slashing: 'Submit', evidence: proven.all, ours: new Set() }))
      await sender.sendAndWait(call);

    if (names === 'abc') await consortium.agree(honest);
    const [{ best, commonRounds }] = await untilFinal(honest);
    expect(best.metrics.accuracy).toBeGreaterThan(0.85);
    expect(commonRounds.members[honest.length]?.rounds ?? 0).toBeLessThanOrEqual(3);

    const { keys } = await stage.view();
    const held = seats.map((seat) => keys.find(({ key }) => key === keyOf(seat))!.deposit!);
    expect(held.map(({ state, amount, laterPenalty }) => [state, amount - laterPenalty])).toEqual([
      ...honest.map(() => ['Active', 100n * TOKEN]),
      ['Slashed', BigInt(left) * TOKEN],
    ]);
  },
);
