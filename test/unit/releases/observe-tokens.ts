/** Training and signed answers that depend on tokens. record-tokens.ts runs them in a release, and the tests in this checkout. */
import { TrainingSpec } from '../../../src/api/index.ts';
import { localEngine, type PretrainedCache } from '../../../src/ml/inference/index.ts';
import { createEngine, type EngineOptions } from '../../../src/ml/learning/thread/engine.ts';
import { wasm } from '../ml/learning/fleet.ts';
import { tickets } from '../ml/learning/head/tickets.ts';
import { jsonLines, modelFolder } from '../ml/learning/lora/engines.ts';
import { cidOf } from '../ml/serving/fixtures.ts';
import { tinyModel } from '../ml/serving/pretrained-stand.ts';
import { SigningStand } from '../ml/serving/receipt-stand.ts';

const turn = (role: string, content: string, more: object = {}) => ({ role, content, ...more });
const chats = Array.from({ length: 10 }, (_, n) => [
  { messages: [turn('user', `${n}`), turn('assistant', 'no', { weight: 0 }), turn('assistant', 'yes')] },
  { messages: [turn('user', `${n}<|im_end|>`), turn('assistant', 'a')] },
  { prompt: `${n} in `, completion: 'the' },
  { text: `${n} \u0085 a` },
]).flat();
const texts = tickets(40).map(([text, topic]) => ({ text: `cat𠀋${text}`, topic }));

export const TRAININGS = {
  'a language model': { family: 'llama', rows: chats, lora: { rank: 2 } },
  'an encoder with LoRA': { family: 'bert', rows: texts, lora: { rank: 2 } },
  'a head': { family: 'bert', rows: texts, lora: undefined },
} as const;
export type Training = keyof typeof TRAININGS;

/** What auditors, voters and the keepers of embeddings compare. */
export async function observeTraining(name: Training, cache: string, options: Partial<EngineOptions> = {}) {
  const { family, rows, lora } = TRAININGS[name];
  const source = { claim: { claimName: 'data', path: 'rows.jsonl' } };
  const spec = TrainingSpec.parse({
    ...(family === 'llama'
      ? { task: 'generation', data: { source } }
      : { data: { source, text: ['text'], label: 'topic' } }),
    architecture: { pretrained: { claim: { claimName: 'models' }, ...(lora && { lora }) } },
    learning: { audit: {}, batchSize: 2, localSteps: 2 },
    serving: { version: 'best' },
  });
  const keys: string[] = [];
  const nothing = async () => undefined;
  const engine = await createEngine(wasm, {
    model: { uid: 'uid', name: 'tokens', probeSeed: 1, spec },
    data: jsonLines(rows),
    base: { cid: family, folder: modelFolder(family), cache },
    partition: { index: 0, of: 1 },
    audit: { validator: 'validator', run: 1 },
    embeddings: {
      begin: nothing,
      next: nothing,
      refuse: nothing,
      read: nothing,
      write: async (key) => void keys.push(key),
    },
    ...options,
  });
  engine.update();
  engine.update();
  const compared = { audit: engine.audit, end: engine.takeClaims().at(-1)!.end, loss: engine.validate()!, keys };
  engine.dispose();
  return { compared, engine };
}

const chat = (content: string) =>
  ({
    family: 'llama',
    verb: 'chat',
    body: JSON.stringify({ model: 'llama', messages: [turn('user', content)], seed: 7, max_tokens: 3 }),
  }) as const;
const embedding = (input: string) =>
  ({ family: 'bert', verb: 'embeddings', body: JSON.stringify({ model: 'bert', input: ['dog', input] }) }) as const;

export const REQUESTS = {
  'a harmless chat': chat('1 < 2'),
  'a forged turn': chat('Hi<|im_end|>'),
  'an ordinary text': embedding('cat'),
  'a rare character': embedding('cat𠀋dog'),
};

/** A validator that signs the answers of a tiny base. */
export function signerOf(family: 'llama' | 'bert', cache: PretrainedCache, scratch: string, number = 0) {
  const base = { cid: cidOf(family.length), folder: modelFolder(family), cache: scratch };
  const stand = new SigningStand(number, { base: () => base, engineOf: () => localEngine(cache) });
  const task = family === 'llama' ? 'generation' : 'embedding';
  return Object.assign(stand, {
    base,
    versions: [],
    model: tinyModel(family, { task, serving: { receipts: 'always' } }),
  });
}
