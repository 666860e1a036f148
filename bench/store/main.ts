import { tmpdir } from 'node:os';
import { writeFigures } from '../figures.ts';
import { commandLine, listed, type PartFigures, Parts, wholeNumber } from '../parts.ts';
import { type FigureName, type Row, table } from './figures.ts';
import { opening, reading, type Settings, writing } from './measures.ts';
import { restart } from './restart.ts';

const PARTS = {
  writing: ['put_mb_s', 'put_durable_mb_s', 'flush_ms'],
  reading: ['get_disk_mb_s', 'get_cached_mb_s', 'verify_mb_s'],
  opening: ['open_ms', 'entry_bytes'],
  restart: ['restart_chunks_s_gb', 'restart_whole_s_gb'],
} as const satisfies PartFigures<FigureName>;

const HELP = `Measures the speed of the chunk store, compared with plain file operations on the same blocks.

    npm run bench -- store [--json FILE] [--only NAME[,NAME]] [--rounds N] [--blocks N] [--files N] [--dir FOLDER]

  --json FILE   also write the figures to a file, as a JSON array
  --only NAMES  run only these comma-separated parts or figures
  --rounds N    number of rounds, of which the median counts (default 7)
  --blocks N    number of blocks per round, of 128 KiB, or 1 MiB for restart (default 512)
  --files N     number of files for the part opening (default 65536)
  --dir FOLDER  folder on the disk to measure (default: the folder for temporary files)
  --help        show this help

Parts and their figures:
${listed(PARTS)}

Examples:
  npm run bench -- store --json figures.json
  npm run bench -- store --only writing --blocks 4096      more than the limit for unsynced blocks
  npm run bench -- store --rounds 1 --blocks 64 --files 1000   a small test run`;

const { values } = commandLine(HELP, {
  options: {
    json: { type: 'string' },
    only: { type: 'string' },
    rounds: { type: 'string', default: '7' },
    blocks: { type: 'string', default: '512' },
    files: { type: 'string', default: '65536' },
    dir: { type: 'string', default: tmpdir() },
  },
});
const settings: Settings = {
  rounds: wholeNumber('rounds', values.rounds),
  blocks: wholeNumber('blocks', values.blocks),
  files: wholeNumber('files', values.files),
  parent: values.dir,
};
const parts = new Parts<keyof typeof PARTS, Row>(PARTS, values.only, console.error);
await parts.run('writing', () => writing(settings));
await parts.run('reading', () => reading(settings));
await parts.run('opening', () => opening(settings));
await parts.run('restart', () => restart(settings));

console.log(table(parts.rows));
if (values.json !== undefined) await writeFigures(values.json, parts.rows);
