import { expect, it } from 'vitest';
import { SHAPES, type Shape, tensorsOf } from '../../../../bench/large/shapes.ts';
import { ModelSpec } from '../../../../src/api/index.ts';
import { elementsOf } from '../../../../src/ml/graph/index.ts';
import { formatOf, memoryBytesOf } from '../../../../src/ml/graph/onnxruntime/matrix-format.ts';
import { divideLayers, driverBytes, fewestStages, stageBytes } from '../../../../src/ml/pipeline/index.ts';
import { memoryFor } from '../../../../src/ml/pretrained/index.ts';

function modelOf(shape: Shape, quantize: 'int8' | 'int4') {
  const matrices = tensorsOf({ ...shape, isTied: false }).filter((tensor) => tensor.shape.length === 2);
  const within = (from: number, to: number) =>
    matrices.filter(({ name }) => {
      const layer = name.startsWith('lm_head') ? shape.layers - 1 : Number(name.split('.')[2]);
      return layer >= from && layer < to;
    });
  const layerBytes = within(0, 1).reduce((sum, matrix) => sum + 4 * elementsOf(matrix.shape), 0);
  return {
    spec: ModelSpec.parse({ task: 'generation', architecture: { pretrained: { hub: 'a/b', quantize } } }),
    sizes: { layers: shape.layers, layerBytes, headBytes: 4 * shape.hidden * shape.vocabulary },
    loadedBytes: (from: number, to: number): number =>
      within(from, to).reduce((sum, matrix) => sum + memoryBytesOf(formatOf(matrix, false, quantize)!, true), 0),
  };
}

it.each(['1b', '3b', '8b', '70b'] as const)('stages of %s get a little more memory than their weights take', (name) => {
  for (const quantize of ['int8', 'int4'] as const) {
    const { spec, sizes, loadedBytes } = modelOf(SHAPES[name], quantize);
    for (const layers of [1, 4, 12].flatMap((count) => divideLayers(spec, sizes, count))) {
      const ratio = stageBytes(spec, sizes, layers) / loadedBytes(layers.from, layers.to);
      expect(ratio).toBeGreaterThan(1);
      expect(ratio).toBeLessThan(1.3);
    }
  }
});

it('8B in int4 leaves half a GB of 6.5 for key-value caches', () => {
  expect(memoryFor(modelOf(SHAPES['8b'], 'int4').loadedBytes(0, 32))).toBeLessThan(6e9);
});

it('8B in int8 fits on four validators with 4 GiB', () => {
  const { spec, sizes } = modelOf(SHAPES['8b'], 'int8');
  expect(fewestStages(spec, sizes, 2 ** 32 - driverBytes([]))).toBeLessThanOrEqual(4);
});
