import { createHash } from 'node:crypto';
import { expect, it, onTestFinished, vi } from 'vitest';
import { TrainingSpec } from '../../../../src/api/index.ts';
import { fetchStatements } from '../../../../src/market/settlement/index.ts';
import { agreedSpecOf } from '../../../../src/network/joint/index.ts';
import { codeAddress } from '../../../../src/validator/code/server.ts';
import { kernels } from '../../../../src/validator/learn/loops/common-rounds/weights/kernels.ts';
import { patient } from '../../../time-limits.ts';
import { TOKEN } from '../../market/chain/anvil.ts';
import { withLocalFields } from '../../network/joint/signed-spec.ts';
import { TOKEN as POD_TOKEN, runPod, type Script } from '../code/scripted-pod.ts';
import { untilFinal } from '../common-rounds/members.ts';
import { digits, eventually } from '../flock.ts';
import { Consortium, JOINT_ID } from '../joint/consortium.ts';
import { keyOf, Stage } from './stage.ts';

/** Large enough for collectors. */
const SIZE = 600_000;
const ROUNDS = 3;
/** The last weight, which is in the slice of the last owner. No training changes it. */
const MARK = 77;

/** All members share the kernels, so the mark tells whose sum this is. */
function falsifyOneSumOfTheLastOwner(): void {
  const { rounded } = kernels();
  const spy = vi.spyOn(kernels(), 'rounded').mockImplementation(() => {
    const sums = new Float32Array(rounded().slice().buffer);
    if (sums.at(-1) === MARK) {
      spy.mockRestore();
      sums[0] = 666;
    }
    return new Uint8Array(sums.buffer);
  });
  onTestFinished(() => spy.mockRestore());
}

it('a collector that signs a false sum is convicted and pays from its deposit, and the others get the true result', {
  timeout: patient(180_000),
}, async () => {
  const learning = { commonRounds: {}, waitMilliseconds: 10, clip: 'none' };
  const agreed = agreedSpecOf({ code: { rounds: ROUNDS, tensors: { shapes: { w: [SIZE] } } }, learning });
  const local = { code: { runtime: 'local' }, serving: { version: 'best' } };
  const code = { tokenDigest: createHash('sha256').update(POD_TOKEN).digest('hex') };
  const model = { ...digits(), spec: TrainingSpec.parse(withLocalFields(agreed.spec, local)), code };
  await using consortium = new Consortium(model);
  const owners = await Promise.all([...'abcd'].map((name) => consortium.owner(name, 'exposed', [''])));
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
  falsifyOneSumOfTheLastOwner();
  consortium.isOnChain = true;
  await consortium.agree(owners);
  await follow();
  await Promise.all(owners.map((owner) => consortium.start(owner, { now: stage.now })));

  let last: Float32Array = new Float32Array();
  const tensors = (data: Float32Array) => [{ name: 'w', shape: [SIZE], data: data.fill(MARK, -1) }];
  for (const seat of seats) {
    const script: Script = (task, [weights]) => {
      if (task.do === 'start') return { tensors: tensors(new Float32Array(SIZE)) };
      if (task.do !== 'evaluate') return { tensors: tensors(weights!.data.map((w) => w + 1)), result: { rows: 10 } };
      if (task.round === ROUNDS && seat === seats[0]) last = weights!.data.slice();
      return { result: { loss: 100 - weights!.data[0]! } };
    };
    const pod = runPod(`http://127.0.0.1:${codeAddress(seat.member.addresses[0]!).port}`, script);
    onTestFinished(async () => void (await pod.kill()));
  }
  await untilFinal(owners.slice(0, 3));
  expect([...new Set(last)]).toEqual([ROUNDS, MARK]);

  const { flock, operator, birds } = owners[0]!;
  const { url } = flock.birds.get(birds[0].name)!.running;
  const { convictions } = (await (await fetch(`${url}/v1/evidence`)).json()) as { convictions: { id: string }[] };
  expect(convictions).toMatchObject([{ reason: 'FalseSum', stakeKey: seats[3]!.member.stakeKey, model: model.uid }]);
  // The proof has weights of single owners.
  expect((await fetch(`${url}/v1/evidence/${convictions[0]!.id}`)).status).toBe(403);

  await eventually('the ledger', 60, () =>
    fetchStatements(operator.overlay, birds[0].member.peerId).catch(() => undefined),
  );
  // Period 0 has no statement, since there were no deposits at its start.
  for (const _ of [0, 1]) {
    await stage.nextPeriod();
    await follow();
  }
  await stage.settle(await stage.statement(1, operator.overlay, birds[0]));
  const { keys } = await stage.view();
  const amounts = seats.map((seat) => keys.find(({ key }) => key === keyOf(seat))?.deposit?.amount);
  expect(amounts).toEqual([100n, 100n, 100n, 99n].map((tokens) => tokens * TOKEN));
});
