/** Reads what a run leaves behind, and speaks the code protocol. record-runs.ts stores the results, and the tests compare them. */
import { join } from 'node:path';
import { TrainingSpec } from '../../../src/api/index.ts';
import { systemClock } from '../../../src/lib/base/index.ts';
import { type NamedTensor, streamOf, tensorsIn } from '../../../src/lib/codec/index.ts';
import { realDisk } from '../../../src/lib/disk/index.ts';
import { codeOverLink } from '../../../src/validator/code/code-over-link.ts';
import type { Room } from '../../../src/validator/code/code-room.ts';
import { createCodeServer } from '../../../src/validator/code/server.ts';
import { TrainingPod } from '../../../src/validator/code/training-pod.ts';
import { runFile } from '../../../src/validator/learn/run/run-record.ts';
import { HistoryStore } from '../../../src/validator/volume/history-store.ts';
import { NO_FOLDER, runPod, vector } from '../validator/code/scripted-pod.ts';

export const runsOf = (release: string): string => join(import.meta.dirname, 'recorded', release, 'runs');

export const MODELS = ['code', 'table'] as const;

/** The history and the run record of a Model, as a validator reads them if it still has all versions. */
export async function readRecords(release: string, model: string) {
  const folder = join(runsOf(release), 'models');
  const histories = await HistoryStore.open(folder, { check: async () => true }, (_, error) => {
    throw error;
  });
  return { history: histories.of(model), run: await runFile(realDisk, join(folder, model, 'run')).read() };
}

const SPEC = TrainingSpec.parse({
  data: { partition: 'own' },
  code: { runtime: 'local', config: { town: 'Zürich' }, rounds: 3, loss: 'error', ignoreStrategy: true },
});
/** They have all optional fields. */
const REPLIES = {
  start: { result: { rounds: 2, frozen: 'ab'.repeat(32) }, tensors: vector(1, 2) },
  train: { result: { rows: 10, loss: 0.5, finished: true }, tensors: vector(3, 4) },
  evaluate: { result: { loss: 0.25, metrics: { accuracy: 0.75, bleu: 12, empty: null } } },
  stop: {},
};
const numbersOf = (tensors: readonly NamedTensor[]) => tensors.map((one) => ({ ...one, data: [...one.data] }));

/** Gives a pod one task of each kind. Returns what the pod has received, and what the validator has made of its results. */
export async function converse() {
  const pod = new TrainingPod(systemClock);
  const http = createCodeServer({
    callerOf: () => ({ pod, upload: undefined, isFinished: false }),
    uploads: () => Promise.reject(new Error('There are no uploads.')),
  });
  const room: Room = {
    now: (validators) => ({ spec: SPEC, validators, others: [], memoryLimit: 2 ** 40, volumeSize: 2 ** 40 }),
    take: () => undefined,
  };
  const code = codeOverLink(pod.connect(), { uid: 'uid', name: 'mine', spec: SPEC, probeSeed: 0 }, SPEC.code!, {
    room,
    folder: NO_FOLDER,
  });
  const tasks: object[] = [];
  const running = runPod(await http.listen({ host: '127.0.0.1', port: 0 }), (task, weights) => {
    tasks.push({ ...task, id: typeof task.id, weights: numbersOf(weights) });
    return REPLIES[task.do];
  });
  try {
    const slot = { index: 1, of: 2 };
    const results = [await code.start(slot), await code.train(streamOf({ tensors: vector(5, 6) }), 1, slot)];
    const evaluation = await code.evaluate(streamOf({ tensors: vector(7, 8) }), 1);
    const read = results.map(async ({ weights, ...rest }) => ({
      ...rest,
      tensors: numbersOf(await tensorsIn(weights!)),
    }));
    return { tasks, results: await Promise.all(read), evaluation };
  } finally {
    await running.kill();
    pod.close();
    http.server.closeAllConnections();
    await http.close();
  }
}
