import { expect, it, onTestFinished, vi } from 'vitest';
import { signedAccusation } from '../../../../src/client/evidence/read-evidence.ts';
import { computeAgain } from '../../../../src/client/evidence/verify.ts';
import { fetchStatements } from '../../../../src/market/settlement/index.ts';
import { Links } from '../../../../src/validator/learn/loops/common-rounds/agreement/links.ts';
import { Notary } from '../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import { patient } from '../../../time-limits.ts';
import { TOKEN } from '../../market/chain/anvil.ts';
import { patients } from '../../ml/learning/wards.ts';
import { agreedModel, untilFinal, WARDS } from '../common-rounds/members.ts';
import { eventually } from '../flock.ts';
import { Consortium, JOINT_ID } from '../joint/consortium.ts';
import { keyOf, Stage } from './stage.ts';

/** This seat sends a second offer with other rows after the one of round 2. */
function signTwice(peerId: string): void {
  const [sign, spread] = [vi.spyOn(Notary.prototype, 'sign'), Links.prototype.spread];
  const spreading = vi.spyOn(Links.prototype, 'spread').mockImplementation(function (this: Links, note, from) {
    spread.call(this, note, from);
    if (note.kind !== 'offer' || note.round !== 2 || note.author !== peerId || from !== undefined) return;
    const notary = sign.mock.contexts[sign.mock.results.findIndex(({ value }) => value === note)] as Notary | undefined;
    const { author: _author, envelope: _envelope, ...offer } = note;
    if (notary !== undefined) spread.call(this, notary.sign({ ...offer, rows: 1 }));
  });
  onTestFinished(() => {
    for (const spy of [sign, spreading]) spy.mockRestore();
  });
}

it('an owner that signs two offers is convicted and pays from its deposit, and the others finish', {
  timeout: patient(180_000),
}, async () => {
  const model = agreedModel(WARDS);
  await using consortium = new Consortium(model);
  const owners = await Promise.all(
    [...'abcd'].map((name, at) => consortium.owner(name, 'exposed', [patients(at + 1, 200 + 100 * at)])),
  );
  const [honest, liar] = [owners.slice(0, 3), owners[3]!.birds[0]];
  const seats = owners.map(({ birds: [seat] }) => seat);
  const deposits = seats.map((seat) => [seat, 100] as const);
  await using stage = await Stage.open(deposits, { model: 'another', pay: 'audits', network: JOINT_ID });
  const follow = async (): Promise<void> => {
    const chain = { ...(await stage.charter()), work: [] };
    for (const owner of owners) {
      owner.flock.chain = chain;
      await consortium.charter(owner);
    }
  };
  signTwice(liar.member.peerId);
  await consortium.agree(owners);
  await follow();
  await Promise.all(owners.map((owner) => consortium.start(owner, { now: stage.now })));

  const [{ best, commonRounds }] = await untilFinal(honest);
  expect(best.metrics.accuracy).toBeGreaterThan(0.85);
  expect(commonRounds.members[3].rounds).toBeLessThanOrEqual(2);
  const { flock, operator, birds } = honest[0]!;
  const { url } = flock.birds.get(birds[0].name)!.running;
  const { convictions } = (await (await fetch(`${url}/v1/evidence`)).json()) as { convictions: { id: string }[] };
  expect(convictions).toMatchObject([{ reason: 'DoubleNote', stakeKey: liar.member.stakeKey, model: model.uid }]);
  const proof = await (await fetch(`${url}/v1/evidence/${convictions[0]!.id}`)).bytes();
  expect(await computeAgain(signedAccusation(proof), {} as never, {} as never)).toMatchObject({ finding: 'proven' });

  await eventually('the ledger', 60, () =>
    fetchStatements(operator.overlay, birds[0].member.peerId).catch(() => undefined),
  );
  for (const _ of [0, 1]) {
    await stage.nextPeriod();
    await follow();
  }
  await stage.settle(await stage.statement(1, operator.overlay, birds[0]));
  const { keys } = await stage.view();
  const amounts = seats.map((seat) => keys.find(({ key }) => key === keyOf(seat))?.deposit?.amount);
  expect(amounts).toEqual([100n, 100n, 100n, 99n].map((tokens) => tokens * TOKEN));
});
