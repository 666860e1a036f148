import { ModelSpec } from '../../../../src/api/index.ts';
import { type Clock, sleep } from '../../../../src/lib/base/index.ts';
import type { PretrainedPredictor } from '../../../../src/ml/inference/index.ts';
import { cidOf, Stand } from './fixtures.ts';

export const BASE_CID = cidOf(0);
const NEVER = new AbortController().signal;

/** A language model with a simulated engine. An adapter writes its own age twice, with a pause of `pauseMs`, and the base writes 0. */
export class AdapterStand extends Stand {
  /** The predictors that are not unloaded. */
  readonly held = new Set<PretrainedPredictor>();

  constructor(clock: Clock, pauseMs = 0) {
    super(clock);
    this.base = { cid: BASE_CID, folder: 'folder', cache: 'cache' };
    this.engine = {
      hasExactArithmetic: false,
      predictor: (_use, trained) => {
        const text = `${trained?.tensors[0]?.data[0] ?? 0} `;
        const predictor: PretrainedPredictor = {
          load: async () => ({ modality: 'text', contextLength: 8 }),
          encode: () => Promise.reject(new Error('it is a decoder')),
          tokenize: () => Promise.reject(new Error('it has no tokenizer')),
          generate: async (_request, onPiece) => {
            onPiece({ text, promptTokens: 1, completionTokens: 1 });
            if (pauseMs > 0) await sleep(clock, pauseMs, NEVER);
            return { text, promptTokens: 1, completionTokens: 2, finishReason: 'stop' };
          },
          unload: () => void this.held.delete(predictor),
        };
        this.held.add(predictor);
        return predictor;
      },
    };
  }

  override serve(version: string, stored: readonly number[], selected?: number): this {
    super.serve(version, stored, selected);
    const spec = ModelSpec.parse({
      network: 'default',
      task: 'generation',
      architecture: { pretrained: { hub: 'a/b', lora: { rank: 2 } } },
      data: { source: { configMap: { name: 'chats' } } },
      serving: { version },
    });
    this.model = { ...this.model, spec, base: { cid: BASE_CID } as never };
    return this;
  }
}
