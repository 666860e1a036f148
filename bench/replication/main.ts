import { round, row, writeFigures } from '../figures.ts';
import { commandLine, listed, Parts, wholeNumber } from '../parts.ts';
import { Watch } from './count-copies.ts';
import { DISTURBANCES } from './disturbances.ts';
import { PARTS, type PartName, type Row, table } from './figures.ts';
import { REPLICAS } from './fleet.ts';
import { Stage, WITHIN } from './stage.ts';

const HELP = `Measures how copies of model chunks are repaired after failures on a kind cluster, by reading the disks.

    npm run bench -- replication [--json FILE] [--only NAME[,NAME]] [--mib N] [--validators N]

  --json FILE     also write the figures to a file, as a JSON array
  --only NAMES    run only these comma-separated parts or figures
  --mib N         size of a version in MiB (default 64). Versions of up to 16 MiB are cached in memory, so it may take an hour until
                  damaged files (rot, both, drainRot) are detected
  --validators N  number of validators (default 6)
  --help          show this help

It creates the kind cluster "murmuration-replication" and deletes it at the end; KEEP=1 keeps it for the next run. Every two
seconds it counts the copies of each chunk on running validators. At the end it checks the hashes of all copies. Figures: fewest
copies of any chunk at any time; seconds until all copies were restored and reported as such; bytes written, and bytes lost or moved.

Parts and their figures:
${listed(PARTS)}

Examples:
  npm run bench -- replication --json figures.json
  KEEP=1 npm run bench -- replication --only volume,shrink --mib 8`;

const { values } = commandLine(HELP, {
  options: {
    json: { type: 'string' },
    only: { type: 'string' },
    mib: { type: 'string', default: '64' },
    validators: { type: 'string', default: '6' },
  },
});

const progress = (line: string): void => console.error(line);
const parts = new Parts<PartName, Row>(PARTS, values.only, progress);
const [mib, validators] = [wholeNumber('mib', values.mib), wholeNumber('validators', values.validators)];
const stage = await Stage.make(mib, validators, progress);
try {
  for (const part of Object.keys(PARTS) as PartName[]) await parts.run(part, () => measure(part));
  console.log(table(parts.rows));
  if (values.json !== undefined) await writeFigures(values.json, parts.rows);
} finally {
  if (process.env.KEEP !== '1') await stage.remove();
}

async function measure(part: PartName): Promise<readonly Row[]> {
  await stage.allReady(WITHIN);
  const before = await stage.whole(REPLICAS, WITHIN);
  const census = await stage.census();
  const watch = new Watch(stage.cluster, stage.machines, before.chunks, progress);
  watch.start(census);
  const begun = performance.now();
  const { what, lost, replicas, version, undo } = await DISTURBANCES[part](stage, before, census);
  progress(`  ${what}`);
  if (version !== undefined) watch.follow(version.chunks);
  const { chunks } = await stage.whole(replicas, WITHIN).finally(() => watch.stop());
  const seconds = (performance.now() - begun) / 1000;
  const rows: Row[] = [
    row(`${part}_least_copies`, watch.least, 'copies', `${what}; looked ${watch.polls} times`),
    row(`${part}_repair_s`, seconds, 's', `to ${replicas} sound live copies of each of ${chunks.length} chunks`),
  ];
  if (part !== 'disk') {
    const detail = `${mibOf(watch.moved)} written, ${mibOf(lost)} lost`;
    rows.push(row(`${part}_moved_vs_lost`, watch.moved / lost, '', detail));
  }
  for (const { name, value, detail } of rows) progress(`  ${name} ${value}: ${detail}`);
  await undo?.();
  return rows;
}

function mibOf(bytes: number): string {
  return `${round(bytes / 1024 ** 2)} MiB`;
}
