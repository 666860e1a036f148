import { createHash } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { planLeases } from '../../../../src/operator/privacy/leases.ts';
import { codeAddress } from '../../../../src/validator/code/server.ts';
import { runPod, type Script, TOKEN, vector } from '../code/scripted-pod.ts';
import { eventually } from '../flock.ts';
import { Consortium, type Owner } from '../joint/consortium.ts';
import { agreedModel, shownBy, sleep, untilFinal } from './members.ts';

const STEPS = 80;
const ROUND_STEPS = 10;
const FAILED_ROUND = 3;

/** Starts real validators with scripted code. That of the last owner hangs in FAILED_ROUND until `restarted` is resolved. */
async function privateStudy(names: readonly string[], more: { code?: object; learning?: object } = {}) {
  const agreed = agreedModel(
    {
      code: { rounds: 100, tensors: { shapes: { w: [1] } }, ...more.code },
      learning: {
        ...{ commonRounds: {}, secureSum: true, waitMilliseconds: 10, localSteps: ROUND_STEPS },
        privacy: { epsilon: '8', steps: STEPS },
        ...more.learning,
      },
      versions: { everyAge: 5 },
    },
    { code: { runtime: 'local' } },
  );
  const model = { ...agreed, code: { tokenDigest: createHash('sha256').update(TOKEN).digest('hex') } };
  const consortium = new Consortium(model);
  onTestFinished(() => consortium[Symbol.asyncDispose]());
  const owners: Owner[] = [];
  for (const name of names) owners.push(await consortium.owner(name, owners.length === 0 ? 'exposed' : 'dials', ['']));
  const tasks = new Map(owners.map((owner) => [owner, [] as { readonly round: number; readonly steps: number }[]]));
  const roundsOf = (owner: Owner): number[] => tasks.get(owner)!.map(({ round }) => round);
  const takenBy = (owner: Owner): number => tasks.get(owner)!.reduce((sum, { steps }) => sum + steps, 0);
  const leasedTo = (owner: Owner): number => consortium.models.get(owner.name)?.privacy?.spent ?? 0;
  const overdrawn: string[] = [];
  const restarted = Promise.withResolvers<void>();

  /** Each round adds 1 to the only weight, so the loss tells how many rounds are in a version. */
  const scriptOf =
    (owner: Owner): Script =>
    async (task, [weights]) => {
      if (task.do === 'start')
        return { tensors: vector(0), result: { privacy: { ...task.privacy, publicEvaluation: true } } };
      if (task.do === 'evaluate') return { result: { loss: 100 - weights!.data[0]! } };
      tasks.get(owner)!.push({ round: task.round!, steps: task.steps! });
      if (!(takenBy(owner) <= leasedTo(owner))) overdrawn.push(owner.name);
      if (owner === owners.at(-1) && task.round === FAILED_ROUND) await restarted.promise;
      return { tensors: vector(weights!.data[0]! + 1), result: { rows: 10 } };
    };
  /** Does what the operators do, until this holds. */
  const leaseUntil = (what: string, holds: () => boolean, running = owners) =>
    eventually(what, 90, async () => {
      for (const owner of running) {
        const recorded = consortium.models.get(owner.name)?.privacy;
        const world = { recorded, roundSteps: ROUND_STEPS, spentInStatus: 0, reports: await shownBy([owner]) };
        const privacy = planLeases({ ...world, privacy: model.spec.learning.privacy! });
        consortium.models.set(owner.name, { ...model, privacy });
        if (privacy.spent !== recorded?.spent) await consortium.charter(owner);
      }
      return holds() || undefined;
    });

  await consortium.agree(owners);
  for (const owner of owners) {
    await consortium.start(owner, { sleep });
    const pod = runPod(`http://127.0.0.1:${codeAddress(owner.birds[0].member.addresses[0]!).port}`, scriptOf(owner));
    onTestFinished(async () => {
      restarted.resolve();
      await pod.kill();
    });
  }
  return { consortium, owners, restarted, overdrawn, roundsOf, takenBy, leasedTo, leaseUntil };
}

test('three owners with privacy and a secure sum pay for a failed turn with new steps', async () => {
  const study = await privateStudy(['a', 'b', 'c']);
  const { consortium, owners, restarted, overdrawn, roundsOf, takenBy, leasedTo, leaseUntil } = study;
  const c = owners[2]!;
  await leaseUntil('all to train the round that fails', () =>
    owners.every((owner) => roundsOf(owner).includes(FAILED_ROUND) && leasedTo(owner) > takenBy(owner)),
  );
  await c.flock.stop(c.birds[0].name);
  await consortium.start(c, { sleep });
  restarted.resolve();
  await leaseUntil('all budgets to be leased', () => owners.every((owner) => leasedTo(owner) === STEPS));

  const [ended] = await untilFinal(owners);
  expect(overdrawn).toEqual([]);
  // The restart has cost c the lease for another round too, so its budget ends the run.
  expect(takenBy(c)).toBe(STEPS - ROUND_STEPS);
  for (const owner of owners) expect(roundsOf(owner).slice(0, 7)).toEqual([1, 2, 3, 3, 4, 5, 6]);
  expect(ended.commonRounds).toMatchObject({ round: 6, summed: { endedBy: ['c'] } });
  expect(ended.commonRounds.summed.rows).toBeUndefined();
  expect(ended.best.metrics.loss).toBeCloseTo(94, 3);
});

test('three of four owners that skip absent ones finish and certify a run without the fourth', async () => {
  const more = { code: { timeoutSeconds: 20 }, learning: { skipAbsentOwners: true } };
  const { owners, overdrawn, roundsOf, leasedTo, leaseUntil } = await privateStudy(['a', 'b', 'c', 'd'], more);
  const [rest, d] = [owners.slice(0, 3), owners[3]!];
  await leaseUntil('d to train its last round', () => roundsOf(d).includes(FAILED_ROUND));
  await d.flock.stop(d.birds[0].name);
  await leaseUntil('the other budgets to be leased', () => rest.every((owner) => leasedTo(owner) === STEPS), rest);

  const [ended] = await untilFinal(rest);
  expect(overdrawn).toEqual([]);
  expect(ended.commonRounds).toMatchObject({ round: 8, summed: { leftOut: [{ name: 'd', rounds: 6 }] } });
  expect(ended.best.metrics.loss).toBeCloseTo(92, 3);
});
