/** The real engine of one validator, whose calls take their price on a simulated machine. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_DATA_LIMITS } from '../../src/ml/data/index.ts';
import type { ModelInit, TrainingSlot } from '../../src/ml/learning/index.ts';
import { createEngine, type Engine } from '../../src/ml/learning/thread/engine.ts';
import type { LoraModel } from '../../src/ml/learning/thread/lora/lora-model.ts';
import { decoderTables, type LoraTables } from '../../src/ml/learning/thread/lora/lora-tables.ts';
import { prepareLora } from '../../src/ml/learning/thread/lora/prepare-lora.ts';
import type { Prepared } from '../../src/ml/learning/thread/prepared.ts';
import { cidOf } from '../../src/network/chunks/index.ts';
import { loadOptions } from '../models/executor.ts';
import type { LanguageTask } from '../models/language-task.ts';
import type { Priced, Use } from './machine.ts';
import type { Prices } from './prices.ts';

/** Names the base in manifests. Nobody fetches it. */
export const BASE_CID = cidOf(new Uint8Array()).toString();

export interface Trainer extends Disposable {
  readonly engine: Engine;
  /** Computed so far. */
  readonly tokens: { readonly trained: number; readonly evaluated: number };
  readonly testTokens: number;
}

/** Tokenizing the rows takes longer than many runs, so each task does it once. */
const tokenized = new WeakMap<object, LoraTables>();

/** @param cache a folder for the converted weights of this base */
export async function loadTrainer(
  { claims }: Pick<LanguageTask, 'claims'>,
  model: ModelInit,
  partition: TrainingSlot,
  cache: string,
): Promise<Trainer> {
  const lora = model.spec.architecture.pretrained?.lora;
  if (lora === undefined) throw new RangeError('The Model must train an adapter.');
  const base = { cid: BASE_CID, folder: claims.base, cache };
  const options = { model, partition, base, data: readFileSync(join(claims.data, 'train.jsonl')) };
  const context = { base, limits: DEFAULT_DATA_LIMITS, scratch: cache, load: await loadOptions('onnxruntime', cache) };
  const tokenizeOnce: typeof decoderTables = async (...given) => {
    const tables = tokenized.get(claims) ?? (await decoderTables(...given));
    tokenized.set(claims, tables);
    return { ...tables, shared: { ...tables.shared, close: () => undefined } };
  };
  const prepared: Prepared = {
    ...(await prepareLora(options, lora, { ...context, decoderTables: tokenizeOnce })),
    backend: 'onnxruntime',
  };
  const noBackend = () => Promise.reject(new Error('An adapter needs no TensorFlow.js.'));
  const engine = await createEngine(noBackend, options, async () => prepared);
  return {
    engine,
    tokens: (prepared.compiled as LoraModel<unknown>).tokens,
    testTokens: prepared.split.test.length * (prepared.tables as LoraTables).meanTokens,
    [Symbol.dispose]: () => engine.dispose(),
  };
}

/** Calls the engine, and prices the steps and tokens that it has computed. @param evaluatesFor the purpose of its evaluations */
export function priced<Result>(
  { engine, tokens }: Trainer,
  prices: Prices,
  evaluatesFor: Use,
  call: () => Result,
): Priced<Result> {
  const before = { ...tokens, age: engine.age };
  const result = call();
  const trained = tokens.trained - before.trained;
  const training = trained === 0 ? 0 : (engine.age - before.age) * prices.step + trained * prices.trainedToken;
  return { result, costs: { training, [evaluatesFor]: (tokens.evaluated - before.evaluated) * prices.evaluatedToken } };
}
