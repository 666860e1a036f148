import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { type LoadOptions, loadOnnxRuntime } from '../../src/ml/graph/index.ts';
import { type Decoder, loadDecoder, openCheckpoint, openDecoder } from '../../src/ml/pretrained/index.ts';
import { download } from '../../test/models/download.ts';
import { grid, round } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';

const HELP = `Usage: npm run bench -- quantization [flags]

Measures the perplexity of a language model in float32, int8 and int4. See docs/benchmarks/quantization.md.

  --model FOLDER  the files of a model (default: SmolLM2-135M-Instruct from the hub)
  --text FILE     the text to predict (default: LICENSE)
  --windows N     the most pieces of 512 tokens, which are spread over the text (default 16)
  --only FORMS    with commas; the others are compared with the first (default float32,int8,int4)
  --threads N     default 1`;

const WINDOW = 512;
const PIECE = 32;
const FORMS = new Map<string, LoadOptions['quantize']>([
  ['float32', undefined],
  ['int8', 'int8'],
  ['int4', 'int4'],
]);

const text = (fallback: string) => ({ type: 'string', default: fallback }) as const;
const { values } = commandLine(HELP, {
  options: {
    model: text(''),
    text: text('LICENSE'),
    windows: text('16'),
    only: text('float32,int8,int4'),
    threads: text('1'),
  },
});
const forms = values.only.split(',');
if (!forms.every((form) => FORMS.has(form))) throw new RangeError(`--only takes ${[...FORMS.keys()].join(', ')}.`);
const executor = loadOnnxRuntime(wholeNumber('threads', values.threads));
const folder = values.model || (await download('HuggingFaceTB/SmolLM2-135M-Instruct', AbortSignal.timeout(600_000)));
const model = await openDecoder(await openCheckpoint(folder));
const scratch = mkdtempSync(join(tmpdir(), 'murmuration-quantization-'));
process.once('exit', () => rmSync(scratch, { recursive: true, force: true }));
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => process.exit(1));

const tokens = model.tokenizer.encode(readFileSync(values.text, 'utf8'), { addSpecialTokens: false });
const count = Math.min(wholeNumber('windows', values.windows), Math.floor(tokens.length / WINDOW));
if (count === 0) throw new RangeError(`${values.text} has fewer than ${WINDOW} tokens. Use a longer text.`);
const stride = Math.floor(tokens.length / count);
const windows = Array.from({ length: count }, (_, at) => tokens.slice(at * stride, at * stride + WINDOW));

function lossOf(logits: Float32Array, token: number): number {
  const expected = logits[token] ?? Number.NaN;
  let sum = 0;
  for (let at = 0; at < logits.length; at++) sum += Math.exp((logits[at] ?? 0) - expected);
  return Math.log(sum);
}

const mean = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b) / numbers.length;

/** Over all tokens but the first. They are computed in pieces, so that the rounding of the key-value cache counts too. */
function meanLossOf(decoder: Decoder, window: readonly number[]): number {
  const cache = decoder.newCache();
  const losses: number[] = [];
  while (cache.length < window.length - 1) {
    const targets = window.slice(cache.length + 1, cache.length + 1 + PIECE);
    const piece = { cache, tokens: window.slice(cache.length, cache.length + targets.length), logits: targets.length };
    const [logits = new Float32Array()] = decoder.step([piece]);
    const row = (at: number): Float32Array => logits.subarray(at * model.vocabulary, (at + 1) * model.vocabulary);
    losses.push(...targets.map((token, at) => lossOf(row(at), token)));
  }
  cache.free();
  return mean(losses);
}

/** Each window has a mean loss. */
async function measure(form: string): Promise<{ losses: number[]; seconds: number; bytes: number }> {
  const cache = mkdtempSync(join(scratch, form));
  const before = process.cpuUsage();
  const decoder = await loadDecoder(model, { executor, cache, memoryLimit: totalmem(), quantize: FORMS.get(form) });
  const { user, system } = process.cpuUsage(before);
  const losses = windows.map((window) => meanLossOf(decoder, window));
  decoder.dispose();
  const bytes = readdirSync(cache).reduce((sum, name) => sum + statSync(join(cache, name)).size, 0);
  rmSync(cache, { recursive: true });
  return { losses, seconds: (user + system) / 1e6, bytes };
}

const rows: string[][] = [];
let reference: readonly number[] | undefined;
for (const form of forms) {
  const { losses, seconds, bytes } = await measure(form);
  console.error(`${form}: mean loss ${mean(losses).toFixed(4)}`);
  reference ??= losses;
  const excess = losses.map((loss, at) => loss - (reference?.[at] ?? 0));
  const standardError = Math.sqrt(mean(excess.map((one) => (one - mean(excess)) ** 2)) / (count - 1));
  const increase = `${(100 * Math.expm1(mean(excess))).toFixed(1)} ± ${(100 * standardError).toFixed(1)} %`;
  rows.push([form, Math.exp(mean(losses)).toFixed(2), increase, `${round(bytes / 1e6)} MB`, `${round(seconds)} s`]);
}
console.log(`${count} windows of ${values.text}`);
console.log(grid(['weights', 'perplexity', 'increase', 'converted files', 'CPU time to convert and load'], rows));
