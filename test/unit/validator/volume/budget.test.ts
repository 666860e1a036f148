import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { SHAPES, tensorsOf } from '../../../../bench/large/shapes.ts';
import { ModelSpec } from '../../../../src/api/index.ts';
import { parseQuantity } from '../../../../src/lib/base/index.ts';
import { layoutOfHeaders } from '../../../../src/ml/downloads/base-format.ts';
import type { SafetensorsEntry } from '../../../../src/ml/pretrained/index.ts';
import { footprintOf } from '../../../../src/validator/pretrained/footprint.ts';
import {
  type Budget,
  type Demand,
  type Footprint,
  neededSize,
  refusalOf,
  roomForChunks,
} from '../../../../src/validator/volume/budget.ts';
import HUB_MODELS from './hub-models.json' with { type: 'json' };

const MIB = 2 ** 20;
const ROOT = path.join(import.meta.dirname, '../../../..');
const NOTHING: Footprint = { files: 0, converted: 0, chunks: 0, adapters: 0 };

const demand = (key: string, peak: Footprint, isGranted = false): Demand => ({
  kind: 'base',
  key,
  peak,
  present: NOTHING,
  models: 1,
  isGranted,
});

/** A volume whose file system keeps an eighth for itself. */
const budget = (size: number, demands: readonly Demand[], used = 0): Budget => ({
  ...{ size, demands, used, chunks: 0, isLegacy: false },
  space: { totalBytes: size, freeBytes: (7 / 8) * size - used },
});

describe('the budget of a volume', () => {
  const peak = { files: 100 * MIB, converted: 300 * MIB, chunks: 100 * MIB, adapters: 0 };

  it('gives the room of one model neither to another nor to chunks', () => {
    expect(refusalOf(budget(1024 * MIB, [demand('a', peak), demand('b', peak)]), 'a')).toBeUndefined();
    const taken = budget(1024 * MIB, [demand('a', peak, true), demand('b', peak)]);
    expect(refusalOf(taken, 'b')).toContain('Set storage.size of the validators to at least 1408Mi.');
    expect(roomForChunks(taken)).toBe((896 - 400 - 64) * MIB);
  });

  it('names the file system if the size is enough', () => {
    const unresized = { ...budget(512 * MIB, [demand('a', peak)]), size: 2048 * MIB };
    expect(refusalOf(unresized, 'a')).toContain('Check that the volume was resized');
  });

  it('names a size with which all models fit at once', () => {
    const bytes = fc.double({ min: 10, max: 36, noNaN: true }).map((power) => Math.round(2 ** power));
    const peaks = fc.array(fc.record({ files: bytes, converted: bytes, chunks: bytes, adapters: bytes }), {
      minLength: 1,
    });
    fc.assert(
      fc.property(peaks, bytes, (all, used) => {
        const size = neededSize({ used, demands: all.map((one, i) => demand(`${i}`, one)) });
        const othersFirst = all.map((one, i) => demand(`${i}`, one, i > 0));
        expect(refusalOf(budget(size, othersFirst, used), '0')).toBeUndefined();
      }),
    );
  });
});

describe('Llama 8B in int8', async () => {
  let bytes = 4096;
  const entries = tensorsOf(SHAPES['8b']).map((tensor): SafetensorsEntry => {
    const offset = bytes;
    bytes += tensor.shape.reduce((a, b) => a * b, 2);
    return { ...tensor, dtype: 'BF16', offset, bytes: bytes - offset };
  });
  const pin = { files: [{ path: 'model.safetensors', bytes }] };
  const layout = await layoutOfHeaders(pin, async () => entries);
  const spec = ModelSpec.parse({ task: 'generation', architecture: { pretrained: { hub: 'a/b', quantize: 'int8' } } });

  it('reserves at most 1.6 times its files', () => {
    expect(Object.values(footprintOf(pin, layout, [spec])).reduce((a, b) => a + b) / bytes).toBeLessThan(1.6);
  });

  it.each([0, 8, 16, 24])('has room in 12Gi for eight layers from %i on', (from) => {
    const peak = footprintOf(pin, layout, [spec], undefined, [{ from, to: from + 8 }]);
    expect(refusalOf(budget(12 * 1024 * MIB, [demand('a', peak)]), 'a')).toBeUndefined();
  });
});

/** From the recorded sizes of a model on the hub. `*` in the name of a tensor stands for each layer. */
async function demandOf(given: unknown): Promise<Demand> {
  const spec = ModelSpec.parse(given);
  const hub = spec.architecture.pretrained?.hub as keyof typeof HUB_MODELS;
  expect(Object.keys(HUB_MODELS)).toContain(hub);
  const model = HUB_MODELS[hub];
  let end = model.headerBytes;
  const entries = Object.entries(model.tensors).flatMap(([name, tensor]) =>
    Array.from({ length: name.includes('*') ? model.layers : 1 }, (_, layer) => {
      end += tensor.bytes;
      return { ...tensor, name: name.replace('*', `${layer}`), offset: end - tensor.bytes } as SafetensorsEntry;
    }),
  );
  return demand(hub, footprintOf(model, await layoutOfHeaders(model, async () => entries), [spec]));
}

const read = (file: string): string => readFileSync(path.join(ROOT, file), 'utf8');
const objectsOf = (text: string) => parseAllDocuments(text).map((document) => document.toJS());
const demandsOf = (text: string): Promise<Demand[]> =>
  Promise.all(objectsOf(text).flatMap((one) => (one?.spec?.architecture?.pretrained?.hub ? demandOf(one.spec) : [])));

describe('the examples', () => {
  const manifests = globSync('manifests/**/*.yaml', { cwd: ROOT }).filter((file) =>
    /^kind: Validator/m.test(read(file)),
  );

  it.each(manifests)('%s has volumes of the size that validators would ask for', async (file) => {
    // The small models that are trained from the start take less than this.
    const needed = neededSize({ used: 16 * MIB, demands: await demandsOf(read(file)) });
    for (const { spec } of objectsOf(read(file)).filter(({ kind }) => kind.startsWith('Validator')))
      expect(parseQuantity((spec.template?.spec ?? spec).storage?.size ?? '1Gi')).toBeGreaterThanOrEqual(needed);
  });

  it('lora.yaml is refused on 1Gi', async () => {
    const demands = await demandsOf(read('manifests/lora.yaml'));
    expect(refusalOf(budget(1024 * MIB, demands), demands[0]!.key)).toContain('at least 1472Mi');
  });

  const pages = globSync('docs/{pretrained,tutorials}/*.md', { cwd: ROOT }).filter((file) =>
    /\bhub: \w+[-\w]*\//.test(read(file)),
  );

  it.each(pages)('%s names a size if the default is too small', async (file) => {
    const size = parseQuantity(/`storage\.size: (\w+)`/.exec(read(file))?.[1] ?? '1Gi');
    for (const [, text] of read(file).matchAll(/```yaml\n([^`]*)```/g))
      expect(size).toBeGreaterThanOrEqual(neededSize({ used: 0, demands: await demandsOf(text!) }));
  });
});
