import { expect, it } from 'vitest';
import { createLearner } from '../../../../src/learning/index.ts';
import type { CharterModel } from '../../../../src/membership/index.ts';
import { MockHub } from '../../pretrained/mock-hub.ts';
import { tinyFolder } from '../../pretrained/recorded-encoders.ts';
import { tinyModel } from '../../serving/pretrained-stand.ts';
import { digits, eventually, Flock } from '../flock.ts';
import { baseOf, reported } from '../pretrained/stage.ts';

const NAME = 'flock-0';

async function post(url: string, body: object): Promise<{ readonly status: number; readonly text: string }> {
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
  return { status: response.status, text: await response.text() };
}

it('a single validator without versions answers while it loads a changed spec', async () => {
  await using flock = await Flock.make();
  const bird = await flock.hatch(NAME);
  const model = digits({ learning: { waitMilliseconds: 200 }, versions: { everyAge: 1_000_000 } });
  await flock.charter([bird.member], [model]);
  const [restarted, mayLoad] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let learners = 0;
  const { running } = await flock.start(bird, {
    createLearner: (init) => {
      const learner = createLearner(init);
      if (learners++ === 0) return learner;
      restarted.resolve();
      const ready = learner.ready.bind(learner);
      return Object.assign(learner, { ready: () => mayLoad.promise.then(ready) });
    },
  });
  await eventually('a loss', 60, async () => (await flock.status(NAME)).models[0]?.loss);
  await flock.charter([bird.member], [{ ...model, generation: model.generation + 1 }]);
  await restarted.promise;
  const answer = await post(`${running.url}/v1/models/digits:predict`, { instances: [Array(64).fill(1)] }).finally(
    mayLoad.resolve,
  );
  expect(answer).toMatchObject({ status: 200, text: expect.stringContaining('"training":true') });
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
  await change({ pin: await reported(flock, NAME, ({ pretrained }) => pretrained?.pin) });
  await change({ base: await baseOf(flock, NAME) });
  const seq = await eventually('the third charter, and an answer', 90, async () => {
    const { charterSeq, models } = await flock.status(NAME);
    return charterSeq === 3 && models[0].serves !== undefined ? charterSeq : undefined;
  });
  await change({ generation: model.generation + 1 });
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
