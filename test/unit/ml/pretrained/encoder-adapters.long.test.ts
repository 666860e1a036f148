import { beforeAll, describe, expect, it } from 'vitest';
import { elementsOf, GraphBuilder, gradientsOf } from '../../../../src/ml/graph/index.ts';
import {
  adapterFeeds,
  type LoadModelOptions,
  openCheckpoint,
  openEncoder,
} from '../../../../src/ml/pretrained/index.ts';
import { EXECUTORS, scratchFolder } from '../graph/executors.ts';
import { inputsOf, largestDifference, tinyFolder, tinyRecord } from './recorded-encoders.ts';

const TOLERANCE = 1e-4;
const scratch = scratchFolder();

describe.each(EXECUTORS)('adapters of encoders on %s', (_, load) => {
  let options: LoadModelOptions;
  beforeAll(async () => {
    options = { executor: await load(), cache: scratch, memoryLimit: 2 ** 32 };
  });

  it.each(['bert', 'distilbert', 'roberta', 'mpnet', 'modernbert', 'vit', 'dinov2'])(
    'adapts %s as peft does, in one padded batch, and has the gradient',
    async (name) => {
      const record = tinyRecord(name);
      const { lora, tensors, embeddings: expected } = record.adapted!;
      const model = await openEncoder(await openCheckpoint(tinyFolder(name)));
      const g = new GraphBuilder();
      const { embeddings, adapter } = model.forward(g, lora);
      expect(adapter.map((one) => one.name).sort()).toEqual(tensors);
      const weights = adapter.map(({ name, shape }) => ({
        name,
        shape,
        data: Float32Array.from({ length: elementsOf(shape) }, (_, i) => Math.sin(i + tensors.indexOf(name)) / 4),
      }));
      const dy = Float32Array.from(expected.flat(), (_, i) => Math.cos(i));
      const direction = g.constant({ shape: [expected.length, model.dimensions], data: dy });
      const [gradient] = gradientsOf(g, embeddings, direction, [adapter[0]!.value]);
      const session = await options.executor.load(g.build({ embeddings, gradient: gradient! }), options);
      const feeds = model.feeds(await Promise.all(inputsOf(record).map(model.prepare)));
      const run = (first: Float32Array<ArrayBuffer>) =>
        session.run({ ...feeds, ...adapterFeeds(weights.with(0, { ...weights[0]!, data: first })) });

      const result = run(weights[0]!.data);
      expect(largestDifference(result.embeddings!.data, expected)).toBeLessThan(TOLERANCE);

      const slope = result.gradient!.data;
      const [norm, step] = [Math.hypot(...slope), 0.005];
      const lossAt = (distance: number): number => {
        const moved = run(weights[0]!.data.map((value, i) => value + (distance * slope[i]!) / norm));
        return moved.embeddings!.data.reduce((sum, value, i) => sum + value * dy[i]!, 0);
      };
      expect((lossAt(step) - lossAt(-step)) / (2 * step) / norm).toBeCloseTo(1, 1);
      session.dispose();
    },
  );
});
