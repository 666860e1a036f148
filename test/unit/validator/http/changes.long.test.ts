import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { createLearner } from '../../../../src/ml/learning/index.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { jsonLines, modelFolder, TEXTS } from '../../ml/learning/lora/engines.ts';
import { MockHub } from '../../ml/pretrained/mock-hub.ts';
import { tinyFolder } from '../../ml/pretrained/recorded-encoders.ts';
import { tinyModel } from '../../ml/serving/pretrained-stand.ts';
import { digits, eventually, Flock } from '../flock.ts';
import { baseOf, pinOf } from '../pretrained/stage.ts';

const NAME = 'flock-0';

async function post(url: string, body: object): Promise<{ readonly status: number; readonly text: string }> {
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
  return { status: response.status, text: await response.text() };
}

const inClaim = (path: string) => ({ claim: { claimName: 'files', path } });
const unversioned = { learning: { waitMilliseconds: 200 }, versions: { everyAge: 1_000_000 } };
const onBase = (spec: object, file: string, data: object = {}): CharterModel => ({
  ...digits(),
  spec: ModelSpec.parse({ ...unversioned, ...spec, data: { source: inClaim(file), split: { testRows: 8 }, ...data } }),
});

/** A change that restarts the trainer. */
const withOtherWait = ({ generation, spec }: CharterModel): Partial<CharterModel> => ({
  generation: generation + 1,
  spec: { ...spec, learning: { ...spec.learning, waitMilliseconds: spec.learning.waitMilliseconds + 1 } },
});

it.each([
  {
    kind: 'layers',
    model: digits(unversioned),
    route: 'models/digits:predict',
    request: { instances: [Array(64).fill(1)] },
    says: '"training":true',
  },
  {
    kind: 'a head',
    model: onBase({ architecture: { pretrained: inClaim('bert') } }, 'rows.csv', { text: ['text'], label: 'team' }),
    route: 'models/digits:predict',
    request: { instances: [{ text: 'the card' }] },
    says: '"training":true',
  },
  {
    kind: 'an adapter',
    model: onBase(
      { task: 'generation', architecture: { pretrained: { ...inClaim('llama'), lora: { rank: 2 } } } },
      'rows.jsonl',
    ),
    route: 'completions',
    request: { model: 'digits', prompt: 'the owl', max_tokens: 2 },
    says: '"choices"',
  },
])('a single validator without versions answers while it loads a changed spec of $kind', async (example) => {
  await using flock = await Flock.make();
  const bird = await flock.hatch(NAME);
  const files = join(bird.folder, 'mounts/claim/files');
  for (const name of ['bert', 'llama']) await cp(modelFolder(name), join(files, name), { recursive: true });
  await writeFile(join(files, 'rows.jsonl'), jsonLines(TEXTS));
  const rows = Array.from({ length: 60 }, (_, i) => (i % 2 === 0 ? `the card ${i},cards` : `a loan ${i},loans`));
  await writeFile(join(files, 'rows.csv'), `text,team\n${rows.join('\n')}\n`);
  let { model } = example;
  const change = (more: Partial<CharterModel>) => {
    model = { ...model, ...more };
    return flock.charter([bird.member], [model]);
  };
  await change({});
  const [restarted, mayLoad] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let isChanged = false;
  const { running } = await flock.start(bird, {
    createLearner: (init) => {
      const learner = createLearner(init);
      if (!isChanged) return learner;
      restarted.resolve();
      const ready = learner.ready.bind(learner);
      return Object.assign(learner, { ready: () => mayLoad.promise.then(ready) });
    },
  });
  if (model.spec.architecture.pretrained) {
    await change({ pin: await pinOf(flock, NAME) });
    await change({ base: await baseOf(flock, NAME) });
  }
  await eventually('a loss', 60, async () => (await flock.status(NAME)).models[0]?.loss);
  isChanged = true;
  await change(withOtherWait(model));
  await restarted.promise;
  const answer = await post(`${running.url}/v1/${example.route}`, example.request).finally(mayLoad.resolve);
  expect(answer).toMatchObject({ status: 200, text: expect.stringContaining(example.says) });
});

it('a pretrained model stays served through a change of its spec, and answers the first request after a restart', async () => {
  await using hub = await MockHub.start({ 'test/bert': tinyFolder('bert') });
  await using flock = await Flock.make();
  const bird = await flock.hatch(NAME);
  let model: CharterModel = tinyModel('bert', { task: 'embedding' }, { endpoint: hub.url });
  const change = (more: Partial<CharterModel>) => {
    model = { ...model, ...more };
    return flock.charter([bird.member], [model]);
  };
  const ask = () => post(`${flock.birds.get(NAME)!.running.url}/v1/embeddings`, { model: 'bert', input: 'a' });
  await change({});
  await flock.start(bird);
  await change({ pin: await pinOf(flock, NAME) });
  await change({ base: await baseOf(flock, NAME) });
  const seq = await eventually('the third charter, and an answer', 90, async () => {
    const { charterSeq, models } = await flock.status(NAME);
    return charterSeq === 3 && models[0].serves !== undefined ? charterSeq : undefined;
  });
  await change(withOtherWait(model));
  for (let isChanged = false; !isChanged; ) {
    const { charterSeq, models } = await flock.status(NAME);
    expect(models[0].serves).toBe(model.base?.cid);
    expect(await ask()).toMatchObject({ status: 200 });
    isChanged = charterSeq > seq;
  }
  await flock.stop(NAME);
  const { url } = (await flock.start(bird)).running;
  await eventually('the pod to be ready', 30, async () => (await fetch(`${url}/readyz`)).ok || undefined);
  expect(await ask()).toMatchObject({ status: 200 });
});
