/** One server of the benchmark, in its own process: `server.ts plain|best|latest|paused <waitMilliseconds>`. It sends its port to the parent, and its CPU time in microseconds when asked. */
import { once } from 'node:events';
import Fastify from 'fastify';
import { featuresOf, type Instance } from '../../src/ml/data/index.ts';
import { describeModel } from '../../src/ml/learning/index.ts';
import { digits, eventually, Flock } from '../../test/unit/validator/flock.ts';

const [kind, wait] = process.argv.slice(2);
const opened = new AsyncDisposableStack();
const url = kind === 'plain' ? await startPlain() : await startValidator();
process.send?.(Number(new URL(url).port));
process.on('message', () => {
  const { user, system } = process.cpuUsage();
  process.send?.(user + system);
});
await once(process, 'disconnect');
await opened.disposeAsync();

/** A fastify handler that computes the same model on its own thread, and does nothing else. */
async function startPlain(): Promise<string> {
  const { engine, wasm } = await import('../../test/unit/ml/learning/fleet.ts');
  const { InferenceModel } = await import('../../src/ml/learning/runtime/inference-model.ts');
  const { spec } = digits();
  const trainer = await engine({ spec });
  for (let update = 0; update < 20; update++) trainer.update();
  const model = await InferenceModel.create(await wasm(), 'digits', describeModel(spec, trainer.input));
  model.write(trainer.snapshot().tensors);
  const shape = { model: 'digits', columns: 64, vocabulary: undefined };
  const http = Fastify();
  http.post<{ Body: { instances: Instance[] } }>('/v1/models/:call', async ({ body }) => ({
    predictions: model.predict(featuresOf(body.instances, shape)),
  }));
  opened.defer(() => http.close());
  return http.listen({ host: '127.0.0.1', port: 0 });
}

/** A validator that trains, and certifies versions alone. `paused` stops training after the first one. */
async function startValidator(): Promise<string> {
  const flock = opened.use(await Flock.make());
  const bird = await flock.hatch('flock-0');
  const model = digits({
    learning: wait === undefined ? {} : { waitMilliseconds: Number(wait) },
    versions: { minimumVoters: 1 },
    shards: {},
    serving: { version: kind === 'paused' ? 'best' : kind },
  });
  const placements = [{ model: model.uid, index: 0, of: 1, holders: [bird.member.peerId] }];
  await flock.charter([bird.member], [model], placements);
  const { running } = await flock.start(bird);
  await eventually(
    'the first certified version',
    300,
    async () => (await flock.status(bird.name)).models[0]?.certified,
  );
  if (kind !== 'paused') return running.url;
  const spec = { ...model.spec, learning: { ...model.spec.learning, waitMilliseconds: 3_600_000 } };
  await flock.charter([bird.member], [{ ...model, spec, generation: 2 }], placements);
  await eventually('training to pause', 300, async () => {
    const { startedFrom } = (await flock.status(bird.name)).models[0] ?? {};
    return startedFrom === 'checkpoint' || startedFrom === 'certified' || undefined;
  });
  return running.url;
}
