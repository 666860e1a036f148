import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { availableParallelism, tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { seeded, shuffle } from '../../src/lib/base/index.ts';
import { loadOnnxRuntime } from '../../src/ml/graph/index.ts';
import { openCheckpoint, openDecoder } from '../../src/ml/pretrained/index.ts';
import { download } from '../../test/models/download.ts';
import { measured, type Row, row, table, writeFigures } from '../figures.ts';
import { randomModel, writeModel } from '../large/random-model.ts';
import { SHAPES, type ShapeName } from '../large/shapes.ts';
import { rowsOf, TOPICS } from '../models/language-task.ts';
import { wholeNumber } from '../parts.ts';
import { loadTrainer, SETTINGS } from './trainer.ts';

const HELP = `Measures the memory and the time of LoRA steps, and compares them with peft.

    npm run bench -- lora [options]

  --model NAME     a folder, or random weights: ${Object.keys(SHAPES).join(', ')} (default: SmolLM2-135M-Instruct)
  --layers N       of random weights (default: all)
  --base TYPE      float32, int8 or int4 (default int8)
  --targets LIST   modules, separated by commas (default: as in peft)
  --tokens N       of a row (default 128)
  --steps N        each with one row (default 2)
  --held-out N     rows that are evaluated (default 1)
  --memory GB      the limit that training plans with (default: the machine's memory)
  --threads N      default: one for each core
  --peft PYTHON    trains on Python's documentation, and repeats that with this Python's peft. Otherwise tokens are random
  --json FILE      also write the figures to a file, as a JSON array
  --help           show this help`;

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: {
    model: text,
    layers: text,
    base: { ...text, default: 'int8' },
    targets: text,
    tokens: { ...text, default: '128' },
    steps: { ...text, default: '2' },
    'held-out': { ...text, default: '1' },
    memory: text,
    threads: { ...text, default: `${availableParallelism()}` },
    peft: text,
    json: text,
    help: { type: 'boolean', default: false },
  },
});
if (values.help) {
  console.log(HELP);
  process.exit(0);
}
const count = (flag: 'tokens' | 'steps' | 'held-out' | 'threads'): number => wholeNumber(flag, values[flag]);
const [tokens, steps, threads] = [count('tokens'), count('steps'), count('threads')];
const base = z.enum(['float32', 'int8', 'int4']).parse(values.base);
using scratch = mkdtempDisposableSync(join(tmpdir(), 'bench-lora-'));

async function folderOf(name: string | undefined): Promise<string> {
  const { signal } = new AbortController();
  if (name === undefined) return download('HuggingFaceTB/SmolLM2-135M-Instruct', signal);
  if (!Object.hasOwn(SHAPES, name)) return name;
  const shape = SHAPES[name as ShapeName];
  const layers = wholeNumber('layers', values.layers ?? `${shape.layers}`);
  await writeModel(await randomModel({ ...shape, layers }, signal), join(scratch.path, name));
  return join(scratch.path, name);
}

const folder = await folderOf(values.model);
const model = await openDecoder(await openCheckpoint(folder));

function tokenRows(length: number): readonly (readonly number[])[] {
  const random = seeded(1);
  if (values.peft === undefined)
    return Array.from({ length }, () =>
      Array.from({ length: tokens + 1 }, () => Math.floor(random() * model.vocabulary)),
    );
  const topics = execFileSync(values.peft, ['-X', 'utf8', '-c', TOPICS], { encoding: 'utf8', maxBuffer: 2 ** 24 });
  const all = model.tokenizer.encode(rowsOf(topics).join(' '), { addSpecialTokens: false });
  const starts = new Int32Array(Math.floor(all.length / (tokens + 1))).map((_, at) => at * (tokens + 1));
  if (starts.length < length) throw new RangeError(`The text has only ${starts.length} rows. Use fewer --steps.`);
  return [...shuffle(starts, random)].slice(0, length).map((start) => all.slice(start, start + tokens + 1));
}

/** Several graphs map the same weights. The resident size counts them each time, but the kernel and a pod's limit do not. */
function peakBytes(): number {
  const sizes = readFileSync('/proc/self/smaps_rollup', 'utf8');
  const kibibytes = (name: string): number => Number(new RegExp(`^${name}: +(\\d+)`, 'm').exec(sizes)?.[1]);
  return 1024 * (process.resourceUsage().maxRSS - kibibytes('Rss') + kibibytes('Pss'));
}

const rows = tokenRows(count('held-out') + steps);
const [heldOut, training] = [rows.slice(0, -steps), rows.slice(-steps)];
const lora = { rank: 8, targetModules: values.targets?.split(','), quantizedBase: base !== 'float32' };
using trainer = await loadTrainer(model, lora, tokens, {
  executor: loadOnnxRuntime(threads),
  cache: join(scratch.path, 'converted'),
  quantize: base === 'float32' ? undefined : base,
  memoryLimit: values.memory === undefined ? totalmem() : wholeNumber('memory', values.memory) * 1e9,
});
const adapter = values.peft && Object.fromEntries(trainer.adapter.map(({ name, data }) => [name, [...data]]));
const before = trainer.perplexity(heldOut);
const [began, usage] = [performance.now(), process.cpuUsage()];
for (const one of training) trainer.step(one);
const [seconds, { user, system }] = [(performance.now() - began) / 1000, process.cpuUsage(usage)];
const cpuSeconds = (user + system) / 1e6;
const figures: Row<string>[] = [
  row('memory_gb', peakBytes() / 1e9, 'GB', 'peak resident memory, with each mapped file once'),
  row('step_seconds', seconds / steps, 's', `${tokens} tokens, ${base}`),
  row('step_cpu_seconds', cpuSeconds / steps, 's', `threads: ${threads}`),
];
if (values.peft !== undefined) {
  const task = { ...SETTINGS, ...lora, rate: SETTINGS.learningRate(1), folder, threads, adapter, training, heldOut };
  const env = { ...process.env, HF_HUB_OFFLINE: '1', HF_HUB_DISABLE_TELEMETRY: '1', HF_HUB_DISABLE_PROGRESS_BARS: '1' };
  const printed = execFileSync(values.peft, [join(import.meta.dirname, 'reference.py')], {
    input: JSON.stringify(task),
    env,
    encoding: 'utf8',
  });
  const peft: Record<'seconds' | 'cpuSeconds' | 'perplexity', number> = JSON.parse(printed);
  const after = trainer.perplexity(heldOut);
  figures.push(
    row(
      'perplexity_ratio',
      after / peft.perplexity,
      'x',
      `from ${before.toFixed(2)} to ${after.toFixed(2)}; peft ${peft.perplexity.toFixed(2)}`,
    ),
    row('time_ratio', seconds / peft.seconds, 'x', 'of the time of peft'),
    row('cpu_ratio', cpuSeconds / peft.cpuSeconds, 'x', 'of its CPU time'),
  );
}
console.log(table(figures, { ...measured, detail: ({ detail }) => detail }));
if (values.json !== undefined) await writeFigures(values.json, figures);
