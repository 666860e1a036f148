import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { loadOnnxRuntime } from '../../src/ml/graph/index.ts';
import { compareDecoder, type DecoderRecord } from '../unit/ml/pretrained/compare-decoder.ts';
import { differenceFromRecord, type EncoderRecord } from '../unit/ml/pretrained/recorded-encoders.ts';
import { download, hubIsReachable } from './hub.ts';

const TITLE = 'real models on onnxruntime';
const TOLERANCE = 1e-4;

const RECORDED = join(import.meta.dirname, 'recorded');
const records: readonly (DecoderRecord | EncoderRecord)[] = await Promise.all(
  (await readdir(RECORDED)).map(async (name) => JSON.parse(await readFile(join(RECORDED, name), 'utf8'))),
);

async function loadOptions() {
  const cache = await mkdtemp(join(tmpdir(), 'murmuration-models-'));
  onTestFinished(() => rm(cache, { recursive: true, force: true }));
  return { executor: loadOnnxRuntime(1), cache, memoryLimit: totalmem() };
}

describe.runIf(await hubIsReachable(TITLE))(TITLE, () => {
  for (const record of records) {
    if ('cases' in record) {
      test(`${record.hub} writes the same tokens as in transformers`, async ({ signal }) => {
        const folder = await download(record.hub!, signal);
        expect(await compareDecoder(folder, record, await loadOptions())).toEqual([]);
      });
    } else {
      test(`${record.hub} has the same outputs as in transformers`, async ({ signal }) => {
        const folder = await download(record.hub!, signal);
        expect(await differenceFromRecord(folder, record, await loadOptions())).toBeLessThan(TOLERANCE);
      });
    }
  }
});
