import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import { elementsOf, GraphBuilder, gradientsOf, loadOnnxRuntime, type Tensor } from '../../../../src/ml/graph/index.ts';
import { scratchFolder } from './executors.ts';

const cache = scratchFolder();
const random = seeded(1);
const noise = (...shape: number[]): Tensor => ({
  shape,
  data: new Float32Array(elementsOf(shape)).map(() => random() - 0.5),
});
const dot = (a: Float32Array, b: Float32Array): number => a.reduce((sum, x, at) => sum + x * b[at]!, 0);
const cosine = (a: Float32Array, b: Float32Array): number => dot(a, b) / Math.sqrt(dot(a, a) * dot(b, b));

describe.each([
  { name: 'several strips', inputs: 160, outputs: 70_001, transB: true },
  { name: 'one row for each input', inputs: 96, outputs: 130, transB: false },
])('a quantized matrix with $name', ({ name, inputs, outputs, transB }) => {
  const { shape, data } = transB ? noise(outputs, inputs) : noise(inputs, outputs);
  const file = join(cache, name);
  writeFileSync(file, data);
  const g = new GraphBuilder();
  const x = g.input('x', 'float32', ['rows', inputs]);
  const y = g.gemm(x, g.weight({ name, dtype: 'float32', shape, file, offset: 0 }), { transB });
  const graph = g.build({ y, dx: gradientsOf(g, y, g.input('dy', 'float32', ['rows', outputs]), [x])[0]! });

  it.each([
    { quantize: 'int8', isGenerating: true },
    { quantize: 'int8', isGenerating: false },
    { quantize: 'int4', isGenerating: true },
  ] as const)('has the gradient of its own product with %o', async (options) => {
    const executor = loadOnnxRuntime(1);
    const sessions = [
      await executor.load(graph, { cache }),
      await executor.load(graph, { cache, isTraining: true, ...options }),
    ];
    const feeds = { x: noise(3, inputs), dy: noise(3, outputs) };
    const [exact, actual] = sessions.map((session) => session.run(feeds));
    const { y, dx } = sessions[1]!.run({ ...feeds, dy: actual!.y! });
    for (const session of sessions) session.dispose();
    for (const output of ['y', 'dx'])
      expect(cosine(actual![output]!.data, exact![output]!.data)).toBeGreaterThan(
        options.quantize === 'int8' ? 0.9999 : 0.995,
      );
    // For any matrix, <xW, d> = <x, dW'>.
    expect(dot(feeds.x.data, dx!.data) / dot(y!.data, y!.data)).toBeCloseTo(1, 2);
  });
});
