import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { seeded } from '../../src/lib/base/index.ts';
import { Home } from '../../test/scenario/cluster.ts';
import { family } from '../../test/scenario/processes.ts';
import { grid, round } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';

const HELP = `Measures time and peak memory of murmur train on a made-up table, from no cluster to a trained model. Needs Linux.

    npm run bench -- rows [--rows N[,N]]

  --rows N   numbers of rows, each in a cluster of its own (default 1000000,10000000). A million need 0.3 GB of disk
  --help     show this help

Examples:
  npm run bench -- rows
  npm run bench -- rows --rows 5000      a small test run`;

const PLANS = ['basic', 'plus', 'family'];
const BLOCK_ROWS = 10_000;

interface TrainingResult {
  readonly seconds: Readonly<Record<'reading' | 'upload' | 'training', number>>;
  readonly metrics: { readonly accuracy: number };
}

/** Five numbers, a category, and a label with noise. */
function* tableText(rows: number): Generator<string> {
  const random = seeded(1);
  const line = (): string => {
    const [a, b, c, d, e] = [random(), random(), random(), random(), random()];
    const plan = Math.floor(random() * PLANS.length);
    const label = a - b * c + 0.1 * plan + 0.4 * random() > 0.55 ? 'yes' : 'no';
    return `${[a, b, c, d, e].map((value) => (100 * value).toFixed(2)).join()},${PLANS[plan]},${label}\n`;
  };
  yield 'a,b,c,d,e,plan,label\n';
  for (let left = rows; left > 0; left -= BLOCK_ROWS)
    yield Array.from({ length: Math.min(left, BLOCK_ROWS) }, line).join('');
}

/** The highest resident memory of the command and of any validator until `work` ends, in MiB. */
async function peaksDuring(work: Promise<unknown>): Promise<Record<'train' | 'validator', number>> {
  const peaks = { train: 0, validator: 0 };
  while ((await Promise.race([work, sleep(1000, 'running')])) === 'running') {
    for (const { pid, words } of await family(process.pid)) {
      const role = words.split(' ').find((word) => word === 'train' || word === 'validator');
      if (role === undefined) continue;
      // It may have ended meanwhile.
      const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
      peaks[role] = Math.max(peaks[role], Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1024);
    }
  }
  return peaks;
}

async function measure(rows: number): Promise<Readonly<Record<string, number>>> {
  const home = await Home.make();
  try {
    const file = join(home.folder, 'rows.csv');
    await writeFile(file, tableText(rows));
    const start = performance.now();
    const training = home.done('train', file, '--embedded', '--label', 'label', '-o', 'json');
    const peaks = await peaksDuring(training);
    const { seconds, metrics } = JSON.parse((await training).out) as TrainingResult;
    return {
      rows,
      'file, MiB': (await stat(file)).size / 2 ** 20,
      'reading, s': seconds.reading,
      'upload, s': seconds.upload,
      'training, s': seconds.training,
      'in all, s': (performance.now() - start) / 1000,
      'command, MiB': peaks.train,
      'validator, MiB': peaks.validator,
      accuracy: metrics.accuracy,
    };
  } finally {
    await home.remove();
  }
}

const { values } = commandLine(HELP, { options: { rows: { type: 'string', default: '1000000,10000000' } } });
// Ctrl-C and `timeout` end the command too. This process then has to remove its cluster.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => undefined);
const results = [];
for (const rows of values.rows.split(',')) results.push(await measure(wholeNumber('rows', rows)));
const cells = results.map((result) => Object.values(result).map((value) => String(round(value))));
console.log(grid(Object.keys(results[0] ?? {}), cells));
