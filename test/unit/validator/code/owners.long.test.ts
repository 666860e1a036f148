import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { TrainingSpec } from '../../../../src/api/index.ts';
import { agreedSpecOf } from '../../../../src/network/joint/index.ts';
import { codeAddress } from '../../../../src/validator/code/server.ts';
import { withLocalFields } from '../../network/joint/signed-spec.ts';
import { agreedModel, startOwners } from '../common-rounds/members.ts';
import { digits, eventually } from '../flock.ts';
import { Consortium, type Owner } from '../joint/consortium.ts';
import { runPod, type Script, TOKEN, vector } from './scripted-pod.ts';

const tokenDigest = createHash('sha256').update(TOKEN).digest('hex');

/** The model in the charter of an owner, whose generations and code are its own. */
function modelOf(rounds: number, generation: number, code: object) {
  const agreed = agreedSpecOf({
    code: { rounds, tensors: { shapes: { w: [3] } } },
    learning: { strategy: 'gossip', waitMilliseconds: 50 },
  });
  const spec = TrainingSpec.parse(withLocalFields(agreed.spec, { code, serving: { version: 'best' } }));
  return { ...digits(), generation, spec, code: { tokenDigest } };
}

/** Each owner can learn only one weight. After n averages of three owners that count alike, each is (2/3)^n short of 1. */
const learns =
  (weight: number, rows: number, seen: { rounds?: number[]; seeds?: Set<unknown> } = {}): Script =>
  (task, [weights]) => {
    if (task.do === 'start') {
      seen.seeds?.add(Reflect.get(task, 'seed'));
      return { tensors: vector(0, 0, 0) };
    }
    const values = [...weights!.data];
    if (task.do === 'evaluate') return { result: { loss: values.reduce((sum, value) => sum + (1 - value) ** 2, 0) } };
    seen.rounds?.push(task.round!);
    return { tensors: vector(...values.with(weight, 1)), result: { rows } };
  };

function startPod({ birds }: Owner, at: number, script: Script) {
  const pod = runPod(`http://127.0.0.1:${codeAddress(birds[at]!.member.addresses[0]!).port}`, script);
  onTestFinished(async () => void (await pod.kill()));
  return pod;
}

// biome-ignore lint/suspicious/noExplicitAny: a status is looked at from many sides
const until = (what: string, owners: readonly Owner[], holds: (state: any) => boolean) =>
  eventually(what, 90, async () => {
    const birds = owners.flatMap(({ flock, birds }) => birds.map(({ name }) => ({ flock, name })));
    const states = await Promise.all(birds.map(async ({ flock, name }) => (await flock.status(name)).models[0]));
    return states.every((state) => state !== undefined && holds(state)) ? states : undefined;
  });

test('owners with fleets of any size wait for each other, count once, and certify their last round', async () => {
  await using consortium = new Consortium(modelOf(7, 1, {}));
  const a = await consortium.owner('a', 'exposed', ['', '', ''], 2);
  const b = await consortium.owner('b', 'exposed', ['']);
  const c = await consortium.owner('c', 'dials', ['']);
  const owners = [a, b, c];
  const agree = (rounds: number) => {
    for (const [at, { name }] of owners.entries())
      consortium.models.set(name, modelOf(rounds, rounds + at, { runtime: name, config: { owner: name } }));
    return consortium.agree(owners);
  };
  await agree(7);
  await Promise.all(owners.map((owner) => consortium.start(owner)));

  const seeds = new Set();
  const rounds: number[][] = [[], [], [], [], []];
  for (const at of [0, 1, 2]) startPod(a, at, learns(0, 10, { rounds: rounds[at]!, seeds }));
  startPod(b, 0, learns(1, 30, { rounds: rounds[3]!, seeds }));
  const other = startPod(c, 0, (task, weights) =>
    task.do === 'start' ? { tensors: vector(0, 0) } : learns(2, 30)(task, weights),
  );
  const difference = 'tensor "w" is [2] in the code, but [3] in code.tensors';
  await until('the difference', [c], ({ problem }) => problem?.message.includes(difference));
  await sleep(1000);
  expect(rounds, 'without c').toEqual([[], [], [], [], []]);

  await expect
    .poll(() => b.operator.reports.get('flock-b0')?.models[0]?.awaitedOwners, { timeout: 30_000 })
    .toEqual(['c']);

  await other.kill();
  startPod(c, 0, learns(2, 30, { rounds: rounds[4]!, seeds }));
  const ended = await until('the end', owners, ({ hasEnded }) => hasEnded === true);
  expect(rounds).toEqual(rounds.map(() => [1, 2, 3, 4, 5, 6, 7]));
  expect(seeds.size).toBe(1);
  for (const state of ended) expect(state).toMatchObject({ age: 7, best: { cid: ended[0].certified.cid } });
  expect(ended[0].best.metrics.loss).toBeCloseTo(3 * (2 / 3) ** 14, 4);
  await until('equal weights', owners, ({ loss }) => Math.abs(loss - ended[0].best.metrics.loss) < 1e-4);

  await agree(9);
  const { age } = ended[0].certified;
  await until('two more rounds', owners, (state) => state.hasEnded && state.age === 9 && state.certified.age > age);
  expect(rounds.map((own) => own.slice(7))).toEqual(rounds.map(() => [8, 9]));
});

test('three of four owners go on without the fourth, also if the code of one finishes early', async () => {
  await using consortium = new Consortium(modelOf(6, 1, { runtime: 'local', timeoutSeconds: 20 }));
  const owners = [await consortium.owner('a', 'exposed', ['', ''])];
  for (const name of 'bcd') owners.push(await consortium.owner(name, 'exposed', ['']));
  const [a, b, c] = owners as [Owner, Owner, Owner];
  await consortium.agree(owners);
  await Promise.all([a, b, c].map((owner) => consortium.start(owner)));
  for (const at of [0, 1]) startPod(a, at, learns(0, 15));
  startPod(b, 0, learns(1, 30));
  startPod(c, 0, async (task, weights) => {
    const { result, ...reply } = await learns(2, 30)(task, weights);
    return { ...reply, result: { ...result, finished: task.round === 4 } };
  });
  for (const state of await until('the end', [a, b, c], ({ hasEnded }) => hasEnded === true)) {
    expect(state).toMatchObject({ age: 6, certified: { age: 10 } });
    // The last two rounds average only a and b.
    expect(state.best.metrics.loss).toBeCloseTo(2 * ((2 / 3) ** 4 / 4) ** 2 + (2 / 3) ** 8, 4);
  }
});

test.each([
  ['plain', 'ab', 5, {}],
  ['plain', 'abc', 4, {}],
  ['masked', 'abc', 5, { secureSum: true }],
])(
  'in %s common rounds of the owners %s, repaired rows go on from the weights before a bad export',
  async (_, names, length, more) => {
    const modelWith = (runs: number) => {
      const code = { rounds: runs * length, tensors: { shapes: { w: [1] } } };
      const learning = { commonRounds: {}, waitMilliseconds: 10, clip: 'none', ...more };
      const local = { code: { runtime: 'local' }, serving: { version: 'best', gate: {} } };
      return { ...agreedModel({ code, learning }, local, runs), code: { tokenDigest } };
    };
    await using consortium = new Consortium(modelWith(1));
    const owners = await startOwners(
      consortium,
      [...names].map(() => ''),
    );
    // Good rows move the weight towards 1. Bad ones move it down, where the loss is hardly better.
    let isBad = false;
    const given: number[] = [];
    const script =
      (isSpoiled: () => boolean): Script =>
      (task, [weights]) => {
        if (task.do === 'start') return { tensors: vector(0) };
        const w = weights!.data[0]!;
        if (task.do === 'evaluate') return { result: { loss: isSpoiled() ? 1 + w / 1000 : Math.abs(1 - w) } };
        given.push(w);
        return { tensors: vector(isBad ? w - 1 : (w + 1) / 2), result: { rows: 10 } };
      };
    // Of two owners, the second one finds all weights of the bad run good.
    const trusting: Script = (task, weights) =>
      isBad && task.do === 'evaluate'
        ? { result: { loss: weights[0]!.data[0] === 0 ? 1 : 0.01 } }
        : script(() => false)(task, weights);
    for (const [at, owner] of owners.entries())
      startPod(owner, 0, names === 'ab' && at === 1 ? trusting : script(() => isBad));
    const run = async (runs: number, above: number) => {
      for (const { name } of owners) consortium.models.set(name, modelWith(runs));
      if (runs > 1) await consortium.agree(owners);
      const [shown] = await until('the end', owners, ({ hasEnded, certified }) => hasEnded && certified.age > above);
      return shown.certified.age;
    };

    const first = await run(1, 0);
    isBad = true;
    const second = await run(2, first);
    expect(given.at(-1)).toBeLessThan(0);
    given.length = 0;
    isBad = false;
    await run(3, second);
    expect(given[0]).toBeCloseTo(1 - 0.5 ** length, 3);
  },
);
