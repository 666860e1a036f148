import { createHash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { votingSetOf } from '../../../../src/network/trust/index.ts';
import { patient } from '../../../time-limits.ts';
import { digits, eventually } from '../flock.ts';
import { fleetOf } from './scripted-fleet.ts';
import { type Script, TOKEN, vector } from './scripted-pod.ts';

const tokenDigest = createHash('sha256').update(TOKEN).digest('hex');

const modelWith = (code: object, generation = 1): CharterModel => ({
  ...digits({
    data: { partition: 'own' },
    code: { runtime: 'local', ...code },
    learning: { waitMilliseconds: 50, commonRounds: {} },
    versions: { everyAge: 5, minimumVoters: 1 },
    serving: { version: 'best', gate: {} },
  }),
  generation,
  code: { tokenDigest },
});

/** Each validator can learn only the weight with its index. So the loss falls to 0 only if their weights are merged. */
const learns =
  (rounds: number[] = []): Script =>
  (task, [weights]) => {
    if (task.do === 'start') return { tensors: vector(0, 0, 0), result: { rounds: 7 } };
    const values = [...weights!.data];
    if (task.do === 'evaluate') {
      const loss = values.reduce((sum, value) => sum + (1 - value) ** 2, 0);
      return { result: { loss, metrics: { accuracy: 1 - loss / 3, bleu: 12 } } };
    }
    rounds.push(task.round!);
    return { tensors: vector(...values.with(task.index!, 1)), result: { rows: 10 } };
  };

test('a finished Model shows its last round after a restart, and not the number of its last version', async () => {
  await using fleet = await fleetOf(1);
  const { flock, birds, startPod, until } = fleet;
  await fleet.apply(modelWith({}));
  await flock.start(birds[0]!);
  startPod(0, learns());
  await until('the end', ({ hasEnded }) => hasEnded === true);
  await flock.stop('flock-0');
  await fleet.apply({ ...modelWith({}), code: { tokenDigest, isFinished: true } });
  await flock.start(birds[0]!);
  const [finished] = await until('the end after a restart', ({ hasEnded, age }) => hasEnded && age > 0);
  expect(finished).toMatchObject({ age: 7, certified: { age: 10 } });
});

test('pods train in step, survive a replacement, and leave a best version that outlives them', async () => {
  await using fleet = await fleetOf(3);
  const { flock, birds, startPod, until } = fleet;
  await fleet.apply(modelWith({}));
  await Promise.all(birds.map((bird) => flock.start(bird)));
  await until('all to wait for their pods', ({ problem }) => problem?.reason === 'WaitingForCode');

  const rounds: number[][] = [[], [], []];
  startPod(0, learns(rounds[0]));
  await sleep(1000);
  expect(rounds[0], 'the rounds of a pod that is alone').toEqual([]);
  startPod(1, learns(rounds[1]));
  const crashing = startPod(2, (task, weights) => {
    if (task.do !== 'train' || task.round !== 3) return learns(rounds[2])(task, weights);
    void crashing.kill();
    const isMissed = async () => ((await fleet.states())[2].problem?.reason === 'WaitingForCode' ? true : undefined);
    // The successor comes only once the loss is noticed.
    void eventually('the pod to be missed', 10, isMissed).then(() => startPod(2, learns(rounds[2])));
    return {};
  });
  const ended = await until('the end', ({ hasEnded }) => hasEnded === true);
  expect(rounds).toEqual([0, 1, 2].map(() => [1, 2, 3, 4, 5, 6, 7]));
  for (const state of ended) {
    expect(state).toMatchObject({ age: 7, rounds: 7, certified: { age: 10 }, best: { cid: state.certified.cid } });
    // Seven averages of three leave (2/3)^7 of the way to each weight.
    expect(state.best.metrics.loss).toBeCloseTo(3 * (2 / 3) ** 14, 3);
    expect(state.problem).toBeUndefined();
  }
  const { url } = flock.birds.get('flock-0')!.running;
  expect(await (await fetch(`${url}/metrics`)).text()).toMatch(/^murmuration_local_code_metric{.*"bleu"} 12$/m);
  const refusal = await fetch(`${url}/v1/models/digits:predict`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"instances":[[1]]}',
  });
  expect(await refusal.text()).toContain('murmur pull digits');

  await fleet.apply(modelWith({ rounds: 9 }, 2));
  await until('two more rounds', ({ hasEnded, age, certified }) => hasEnded && age === 9 && certified.age === 15);
  expect(rounds[0]!.slice(7)).toEqual([8, 9]);

  const changed = modelWith({ rounds: 2, config: { rate: '2' } }, 3);
  await fleet.apply(changed);
  const [last] = await until('a run with other settings', ({ hasEnded, age }) => hasEnded && age === 17);
  expect(rounds[0]!.slice(9)).toEqual([1, 2]);

  // They stop at once, so that the gate may not have seen their last measurement yet.
  await Promise.all(birds.map(({ name }) => flock.stop(name)));
  await fleet.apply({ ...changed, code: { tokenDigest, isFinished: true } });
  await Promise.all(birds.map((bird) => flock.start(bird)));
  const restarted = await until('the ages after a restart', ({ age }) => age === 17);
  for (const state of restarted) {
    expect(state).toMatchObject({ hasEnded: true, best: { cid: last.best.cid } });
    expect(state.problem).toBeUndefined();
  }
  // The gate may still need the verdicts of the others.
  const route = `${flock.birds.get('flock-0')!.running.url}/v1/models/digits/certificate`;
  await expect
    .poll(async () => (await fetch(route)).json(), { timeout: patient(20_000) })
    .toMatchObject({ served: { cid: last.best.cid } });
});

test('a successor gets the certificate of a finished run, and goes on from its weights even without that', async () => {
  await using fleet = await fleetOf(2);
  const { flock, birds } = fleet;
  const [old, heir] = [birds[0]!, birds[1]!];
  const voting = birds.map(({ member }, at) => ({ from: 15 * at, set: votingSetOf([member])!.digest }));
  const apply = (model: CharterModel, ...present: typeof birds) => {
    const members = present.map(({ member }) => member);
    return flock.charter(
      members,
      [model],
      [{ model: model.uid, index: 0, of: 1, holders: members.map((one) => one.peerId) }],
    );
  };
  const ended = ({ name }: typeof old, seconds = 45) =>
    eventually(`${name} to hold the last version with its certificate`, seconds, async () => {
      const {
        models: [state],
        held,
      } = await flock.status(name);
      const isHeld = held.some(
        (one: Record<string, unknown>) => one.cid === state?.certified?.cid && one.have === one.chunks,
      );
      return isHeld && state.hasEnded ? state.certified : undefined;
    });
  await apply({ ...modelWith({ rounds: 2 }), voting: voting.slice(0, 1) }, old);
  await flock.start(old);
  const pod = fleet.startPod(0, learns());
  const { cid, age } = await ended(old);
  await pod.kill();
  await flock.stop(old.name);

  const versions = { voting, certified: { version: cid, age } };
  await apply({ ...modelWith({ rounds: 2 }), ...versions, code: { tokenDigest, isFinished: true } }, old, heir);
  // With a clock that stands still, it never repeats its certificate by gossip.
  await flock.start(old, { monotonic: () => 0 });
  await ended(old);
  await flock.start(heir);
  expect((await ended(heir, 15)).cid).toBe(cid);

  for (const { name } of birds) await flock.stop(name);
  await rm(join(heir.folder, 'state', 'certificates'), { recursive: true });
  await apply({ ...modelWith({ rounds: 1, config: { rate: '2' } }, 2), ...versions }, heir);
  await flock.start(heir);
  const given: number[][] = [];
  fleet.startPod(1, (task, weights) => {
    if (task.do === 'train') given.push([...weights[0]!.data]);
    return learns()(task, weights);
  });
  expect((await ended(heir)).age).toBeGreaterThan(age);
  expect(given).toEqual([[1, 0, 0]]);
});

test('failures of the code are shown, and end when it works', async () => {
  await using fleet = await fleetOf(1);
  await fleet.apply(modelWith({ rounds: 2 }));
  await fleet.flock.start(fleet.birds[0]!);
  const failures = [
    [{ tensors: vector(0, Number.NaN, 0) }, 'tensor w [3] has a number that is NaN'],
    [{ tensors: vector(0, 0) }, 'tensor 0 is w [2], but in the first weights it is w [3]'],
    [{ result: { error: 'ValueError: no rows' } }, 'The code has failed in round 2: ValueError: no rows'],
  ] as const;
  let failure: (typeof failures)[number] | undefined = failures[0];
  const rounds: number[] = [];
  fleet.startPod(0, (task, weights) =>
    task.do === 'train' && task.round === 2 && failure !== undefined ? failure[0] : learns(rounds)(task, weights),
  );
  for (const next of failures) {
    failure = next;
    await fleet.until(next[1], ({ problem }) => problem?.reason === 'CodeFailed' && problem.message.includes(next[1]));
  }
  failure = undefined;
  await fleet.until('the end', ({ hasEnded, problem }) => hasEnded === true && problem === undefined);
  expect(rounds).toEqual([1, 2]);
});
