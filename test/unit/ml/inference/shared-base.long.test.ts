import { expect, it, vi } from 'vitest';
import { GraphBuilder } from '../../../../src/ml/graph/index.ts';
import { localRunner } from '../../../../src/ml/inference/runners/local-runner.ts';
import type { RunningBase } from '../../../../src/ml/inference/runners/runner.ts';
import type { BaseUse } from '../../../../src/ml/inference/types.ts';
import { loadDecoder, openCheckpoint, openDecoder } from '../../../../src/ml/pretrained/index.ts';
import { EXECUTORS, scratchFolder } from '../graph/executors.ts';
import { complete } from '../pretrained/compare-decoder.ts';
import { generate } from '../pretrained/generate.ts';
import { tinyFolder } from '../pretrained/recorded-encoders.ts';

const cache = scratchFolder();
const memoryLimit = 2 ** 32;
const request = { prompt: { tokens: [5, 6, 7] }, sampling: { temperature: 0, seed: 0, maxTokens: 8 } };

it.each(EXECUTORS)(
  'serves adapters of different rank and alpha with one copy of the base on %s',
  async (_, loadExecutor) => {
    const [executor, folder] = [await loadExecutor(), tinyFolder('llama')];
    const model = await openDecoder(await openCheckpoint(folder));
    const load = vi.fn(executor.load);
    const options = { executor: async () => ({ ...executor, load }), memoryLimit, usedBytes: () => 0, now: () => 0 };
    const runner = localRunner(
      options,
      () => undefined,
      () => undefined,
    );
    const answers = [{ rank: 2 }, { rank: 3, alpha: 20 }].map(async (lora) => {
      const adapter = model.forward(new GraphBuilder(), lora).adapter.map(({ name, shape }) => {
        return { name, shape, data: new Float32Array(shape[0] * shape[1]).map((_, at) => Math.sin(at * at) / 4) };
      });
      const use: BaseUse = { base: { cid: 'llama', folder, cache }, output: 'text', lora };
      let text = '';
      const onPiece = (piece: { text: string }) => {
        text += piece.text;
      };
      const work = async (base: RunningBase) => {
        if (base.kind === 'decoder')
          onPiece(await base.generate({ adapter, request, onPiece, signal: new AbortController().signal }));
      };
      await runner.using(use, work, () => Promise.reject(new Error('there is no pipeline')));
      const alone = await loadDecoder(model, { executor, cache, memoryLimit, lora });
      expect(text).toBe(complete(generate(model, alone, request.prompt.tokens, request.sampling, adapter)).text);
      return text;
    });
    expect(new Set(await Promise.all(answers)).size).toBe(2);
    expect(load).toHaveBeenCalledOnce();
  },
);
