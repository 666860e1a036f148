import { expect, test } from 'vitest';
import { type Tensor, tensorOfLists, valuesOf } from '../../../../src/ml/serving/code/tensors.ts';
import { ServingPod, type ServingTask } from '../../../../src/validator/code/serving/serving-pod.ts';

const NEVER = new AbortController().signal;
// biome-ignore lint/suspicious/noExplicitAny: the fields of any task
const fieldsOf = (task: ServingTask | undefined): any => task!.fields;

/** A pod with one process, which has version `a`, and is busy with a first request. */
async function busyPod() {
  const timers = new Map<() => void, number>();
  const after = (ms: number, act: () => void) => {
    timers.set(act, ms);
    return () => void timers.delete(act);
  };
  const clock = { after, now: 0, monotonic: () => clock.now };
  const pod = new ServingPod({ clock: clock as never, onChange: () => undefined, onBatch: () => undefined });
  const ask = (rows: readonly unknown[], version = 'a', signal?: AbortSignal) =>
    pod
      .compute(version, { tensors: [tensorOfLists('x', rows)], isTyped: false }, signal)
      .then(([one]: readonly Tensor[]) => valuesOf(one!), String);
  const load = (version: string) => pod.load(version, { fields: {}, body: [] }, NEVER);
  const loading = load('a');
  const { id } = fieldsOf(await pod.next('one', {}, Buffer.of()));
  const waiting = pod.next('one', { id }, Buffer.of());
  await loading;
  const first = ask([0]);
  let task = await waiting;
  /** Answers the open task with its own inputs. @returns the fields of the next one */
  const answer = async (more: object = {}) => {
    const { id, inputs } = fieldsOf(task);
    task = await pod.next('one', { id, outputs: inputs, ...more }, Buffer.concat(task!.body as Uint8Array[]));
    return fieldsOf(task);
  };
  return { pod, ask, load, answer, first, timers, clock };
}

test('requests that wait share a batch if their shapes fit, and each gets its own rows back', async () => {
  const { ask, answer } = await busyPod();
  const answers = [ask([1, 2]), ask([[9, 9]]), ask([3]), ask(['ab', 'c']), ask(['d'])];
  expect((await answer()).inputs).toMatchObject([{ shape: [3] }]);
  expect((await answer()).inputs).toMatchObject([{ shape: [1, 2] }]);
  expect((await answer()).inputs).toMatchObject([{ shape: [3], datatype: 'BYTES' }]);
  void answer();
  expect(await Promise.all(answers)).toEqual([[1, 2], [9, 9], [3], ['ab', 'c'], ['d']]);
});

test('a batch has at most 64 rows, and none of a client that has left', async () => {
  const { ask, answer } = await busyPod();
  const left = new AbortController();
  for (const rows of [40, 40, 24]) void ask(Array(rows).fill(1));
  void ask([1], 'a', left.signal);
  left.abort();
  expect([(await answer()).inputs[0].shape, (await answer()).inputs[0].shape]).toEqual([[64], [40]]);
});

test.each([
  ['large and slow', 2 ** 15, 100, 4],
  ['large and quick', 2 ** 15, 1, 8],
  ['small and slow', 1, 100, 8],
])('of eight %s rows of %i numbers and %i ms, a batch takes %i', async (_, numbers, ms, rows) => {
  const { ask, answer, clock } = await busyPod();
  for (let count = 0; count < 8; count++) void ask([Array(numbers).fill(1)]);
  clock.now += ms;
  expect((await answer()).inputs[0].shape[0]).toBe(rows);
});

test('after a batch has failed, each request runs alone', async () => {
  const { ask, answer } = await busyPod();
  const answers = [ask([1]), ask([-1])];
  await answer();
  await answer({ error: 'ValueError' });
  await answer();
  void answer({ error: 'ValueError' });
  expect(await Promise.all(answers)).toEqual([[1], expect.stringContaining('failed for x numbers [1]: ValueError')]);
});

test.each([
  [{ name: 'y', datatype: 'FP32', shape: [2], bytes: 8 }, 'one entry for each row'],
  [{ name: 'y', datatype: 'FP32', shape: [1], bytes: 8 }, 'do not fit their shapes'],
  [{ name: 'y', datatype: 'FP32', shape: [1, 2 ** 40, 0], bytes: 0 }, 'do not fit their shapes'],
])('an output such as %j reaches no client', async (output, words) => {
  const { answer, first } = await busyPod();
  void answer({ outputs: [output] });
  expect(await first).toContain(words);
});

test('a version that is unloaded still answers the requests that wait, and is freed with a later load', async () => {
  const { pod, ask, load, answer } = await busyPod();
  const late = ask([5]);
  pod.unload('a');
  void load('b');
  expect(await answer()).toMatchObject({ do: 'load', keep: ['a'] });
  await answer();
  void load('c');
  expect([await answer(), await late]).toMatchObject([{ do: 'load', keep: ['b'] }, [5]]);
});

test('the requests of a pod that has gone can be asked again, and one that hangs it cannot', async () => {
  const lost = await busyPod();
  lost.pod.lose('one');
  expect([await lost.first, lost.pod.has('a'), lost.timers.size]).toEqual([
    expect.stringContaining('has gone'),
    false,
    0,
  ]);

  const hung = await busyPod();
  for (const act of [...hung.timers.keys()]) act();
  expect(await hung.first).toMatch(/BadInputError.*more than 60 s/);
});
