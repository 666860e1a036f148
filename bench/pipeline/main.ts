import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { download } from '../../test/models/download.ts';
import { judged, measured, table } from '../figures.ts';
import { commandLine, listed, Parts, refuse, wholeNumber } from '../parts.ts';
import { Answers, KILLED_AFTER } from './answers.ts';
import { GOALS, type Result, type Setting } from './setting.ts';
import { gradients, training } from './training.ts';

const HUB = 'HuggingFaceTB/SmolLM2-135M-Instruct';
const TIMEOUT_MS = 30 * 60_000;
const PARTS = {
  one: ['one request'],
  many: ['many requests'],
  delay: ['cost of delays'],
  kill: ['other tokens after a kill', 'pause after a kill'],
  training: ['training', 'difference of perplexities'],
  gradients: ['difference of gradients'],
} as const;

const HELP = `Usage: npm run bench -- pipeline [flags]

Measures a model in three stages beside one validator with all of it. See docs/benchmarks/pipeline.md. Parts and their figures:
${listed(PARTS)}

  --only PARTS    comma-separated parts (default: all)
  --model FOLDER  the files of a decoder (default: ${HUB} is downloaded)
  --tokens N      tokens of an answer (default 32)
  --share N       many, training: the share of a core for each validator (default 0.5)
  --steps N       training: steps of 12 rows (default 3)`;

const text = { type: 'string' } as const;
const { values } = commandLine(HELP, {
  options: {
    only: text,
    model: text,
    tokens: { ...text, default: '32' },
    share: { ...text, default: '0.5' },
    steps: { ...text, default: '3' },
  },
});
const [tokens, steps] = [wholeNumber('tokens', values.tokens), wholeNumber('steps', values.steps)];
if (tokens <= KILLED_AFTER) refuse(`--tokens ${tokens}: give more than ${KILLED_AFTER}.`);
const share =
  Number(values.share) > 0 ? Number(values.share) : refuse(`--share ${values.share}: give a number above 0.`);

const log = (line: string): void => console.error(`[${(performance.now() / 1000).toFixed(0)} s] ${line}`);
const parts = new Parts<keyof typeof PARTS, Result>(PARTS, values.only, log);
const scratch = mkdtempSync(join(tmpdir(), 'murmuration-pipeline-'));
process.once('exit', () => rmSync(scratch, { recursive: true, force: true, maxRetries: 10 }));
// Processes that are held back must be continued, which handlers of `exit` do.
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => process.exit(1));
const signal = AbortSignal.timeout(TIMEOUT_MS);

const base = values.model === undefined ? await download(HUB, signal) : resolve(values.model);
const setting: Setting = { base, folder: () => mkdtempSync(join(scratch, 'run-')), tokens, share, steps, signal };
{
  await using answers = new Answers(setting);
  await parts.run('one', () => answers.one());
  await parts.run('many', () => answers.many());
  await parts.run('delay', () => answers.delayed());
  await parts.run('kill', () => answers.killed());
}
await parts.run('training', () => training(setting));
await parts.run('gradients', () => gradients(setting));
console.log(
  table(parts.rows, {
    ...measured,
    'one validator': ({ peerValue }) => String(peerValue ?? ''),
    ratio: ({ ratio }) => String(ratio ?? ''),
    ...judged(GOALS, ({ ratio, value }) => ratio ?? value),
    detail: ({ detail }) => detail,
  }),
);
