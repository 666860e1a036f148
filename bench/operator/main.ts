import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { writeFigures } from '../figures.ts';
import { commandLine, listed, type PartFigures, Parts, wholeNumber } from '../parts.ts';
import { converge } from './converge.ts';
import { failover } from './failover.ts';
import { type FigureName, type Row, table } from './figures.ts';
import { latency } from './latency.ts';
import { large } from './many-validators.ts';
import { memory } from './memory.ts';
import { reports } from './reports.ts';
import { settledValidators } from './settled-validators.ts';

const PARTS = {
  converge: ['converge1000_vs_bare'],
  latency: ['event_to_write_p99_ms'],
  failover: ['failover_crash_s', 'failover_term_s'],
  reports: ['reports1000_cpu_pct'],
  memory: ['rss_10000_restarted_mb'],
  large: [
    'converge10000_s',
    'rss_10000_mb',
    'max_wait_s_while_growing',
    'steady_writes_per_min',
    'cold_restart_writes',
    'cold_restart_s',
  ],
} as const satisfies PartFigures<FigureName>;

const HELP = `Measures speed, memory and CPU of the operator with a real kube-apiserver and etcd on this machine.

    npm run bench -- operator [--json FILE] [--only NAME[,NAME]] [--nodes N] [--rounds N]

  --json FILE   also write the figures to a file, as a JSON array
  --only NAMES  run only these comma-separated parts or figures
  --nodes N     largest number of validators (default: as in the names of the figures)
  --rounds N    number of repetitions (default 3)
  --help        show this help

Parts and their figures:
${listed(PARTS)}

Examples:
  npm run bench -- operator --json figures.json        everything, about 20 minutes
  npm run bench -- operator --only failover --rounds 5
  npm run bench -- operator --only memory              what holds the memory; needs no real API server
  npm run bench -- operator --nodes 50 --rounds 1      a small test run`;

const { values } = commandLine(HELP, {
  options: {
    json: { type: 'string' },
    only: { type: 'string' },
    nodes: { type: 'string' },
    rounds: { type: 'string', default: '3' },
  },
});

const root = join(import.meta.dirname, '..', '..');
const most = wholeNumber('nodes', values.nodes ?? '1000000');
const rounds = wholeNumber('rounds', values.rounds);
const size = (count: number): number => Math.min(count, most);
const progress = (line: string): void => console.error(line);
const parts = new Parts<keyof typeof PARTS, Row>(PARTS, values.only, progress);

progress('building');
execFileSync('npm', ['run', '--silent', 'build'], { cwd: root, stdio: ['ignore', 'inherit', 'inherit'] });

await parts.run('converge', () => converge(size(1000), rounds, progress));
if (parts.isWanted('latency') || parts.isWanted('failover')) {
  progress('creating validators for latency and failover');
  const settled = await settledValidators(size(2000));
  try {
    await parts.run('latency', () => latency(settled, progress));
    await parts.run('failover', () => failover(settled, rounds, progress));
  } finally {
    await settled.close();
  }
}
await parts.run('reports', () => reports(size(1000), progress));
await parts.run('memory', () => memory(size(10_000), progress));
await parts.run('large', () => large(size(10_000), rounds, progress));

console.log(table(parts.rows));
if (values.nodes !== undefined)
  console.log(`\nThe number of validators was limited to ${most}, so the figures are not comparable.`);
if (values.json !== undefined) await writeFigures(values.json, parts.rows);
