import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loraSettingsOf, TrainingSpec } from '../../src/api/index.ts';
import { seeded, shuffle } from '../../src/lib/base/index.ts';
import { budgetOf } from '../../src/ml/learning/privacy/budget.ts';
import { loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { createEngine } from '../../src/ml/learning/thread/engine.ts';
import { tokenize } from '../../src/ml/learning/thread/lora/sequences.ts';
import { openCheckpoint, openDecoder } from '../../src/ml/pretrained/index.ts';
import { download } from '../../test/models/download.ts';
import { grid } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';

const HELP = `Trains LoRA with learning.privacy beside peft with Opacus, on sentences of Python's documentation.

    npm run bench -- privacy-lora [flags]

  --model FOLDER   a language model (default: SmolLM2-135M-Instruct, which is downloaded)
  --epsilon X      default 8
  --steps N        default 60
  --batch N        expected rows in a step, of 1000 (default 50)
  --rate X         the learning rate (default: that of a Model)
  --python PATH    a Python that has Opacus and peft. Default: they are installed into the cache folder`;

const text = { type: 'string' } as const;
const { values } = commandLine(HELP, {
  options: { model: text, epsilon: text, steps: text, batch: text, rate: text, python: text },
});
const ROWS = { own: 1000, shared: 20, heldOut: 60 } as const;
const TOPICS = 'from pydoc_data.topics import topics; print(" ".join(" ".join(topics.values()).split()))';
const run = (program: string, words: readonly string[], input = ''): string =>
  execFileSync(program, words, { input, encoding: 'utf8', maxBuffer: 2 ** 24 }).trim();
const packages = ['opacus', '1.6.0', 'opacus, peft', 'peft==0.22.0'];
const python = values.python ?? run(join(import.meta.dirname, '../learning/install-python.sh'), packages);
const folder = values.model ?? (await download('HuggingFaceTB/SmolLM2-135M-Instruct', AbortSignal.timeout(600_000)));

const sentences = [...new Set(run(python, ['-X', 'utf8', '-c', TOPICS]).split(/(?<=[.:]) (?=[A-Z])/))].filter(
  ({ length }) => length >= 20 && length <= 130,
);
const rest = [...shuffle(Int32Array.from(sentences.keys()), seeded(1))].flatMap((at) => sentences[at] ?? []);
const [heldOut, shared, own] = [rest.splice(0, ROWS.heldOut), rest.splice(0, ROWS.shared), rest.splice(0, ROWS.own)];
const steps = wholeNumber('steps', values.steps ?? '60');
const samplingRate = String(wholeNumber('batch', values.batch ?? '50') / ROWS.own);
const privacy = { epsilon: values.epsilon ?? '8', delta: '0.00001', clip: '1', steps, samplingRate };
const lora = { rank: 8, alpha: 16 };
const spec = TrainingSpec.parse({
  task: 'generation',
  architecture: { pretrained: { claim: { claimName: 'base' }, lora } },
  data: { source: { claim: { claimName: 'data', path: 'public.jsonl' } }, partition: 'own' },
  serving: { version: 'latest' },
  learning: { privacy, ...(values.rate && { optimizer: { learningRate: values.rate } }) },
});

using cache = mkdtempDisposableSync(join(tmpdir(), 'murmuration-'));
const fileOf = (rows: readonly string[]): Buffer =>
  Buffer.from(rows.map((text) => JSON.stringify({ text })).join('\n'));
const engine = await createEngine(() => loadBackend('wasm', () => undefined), {
  model: { uid: 'privacy', name: 'docs', spec, probeSeed: 1 },
  partition: { index: 0, of: 1 },
  data: fileOf(shared),
  ownData: fileOf(own),
  base: { cid: 'base', folder, cache: cache.path },
});
const adapter = (): object => Object.fromEntries(engine.snapshot().tensors.map(({ name, data }) => [name, [...data]]));
const first = adapter();
const before = process.cpuUsage();
while (engine.age < steps) engine.update(steps - engine.age);
const { user, system } = process.cpuUsage(before);
// As on a validator whose budget is spent, the running average reaches the last weights.
for (let round = 0; round < 20; round++) engine.update(0);
const last = adapter();
engine.dispose();

const model = await openDecoder(await openCheckpoint(folder));
const tokensOf = (rows: readonly string[]): readonly number[][] =>
  rows.map((completion, row) =>
    tokenize(model, { row, prompt: '', completion }).sequences.flatMap(({ tokens }, at) => [...tokens.slice(at && 1)]),
  );
const { noiseMultiplier: noise, epsilonAfter } = budgetOf(privacy);
const settings = { folder, lora, privacy, noise, rate: loraSettingsOf(spec).learningRate(1) };
const input = JSON.stringify({ ...settings, first, last, own: tokensOf(own), heldOut: tokensOf(heldOut) });
const peer: Record<'base' | 'ours' | 'theirs' | 'epsilon' | 'seconds', number> = JSON.parse(
  run(python, [join(import.meta.dirname, 'lora.py')], input),
);
console.log(`${own.length} private rows, noise multiplier ${noise.toFixed(3)}\n`);
const rows = [
  ['base', '', peer.base.toFixed(1), ''],
  ['Murmuration', epsilonAfter(steps).toFixed(3), peer.ours.toFixed(1), ((user + system) / 1e6).toFixed(0)],
  ['peft with Opacus', peer.epsilon.toFixed(3), peer.theirs.toFixed(1), peer.seconds.toFixed(0)],
];
console.log(grid(['', 'epsilon', 'perplexity', 'CPU seconds'], rows));
