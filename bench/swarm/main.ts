import { tmpdir } from 'node:os';
import { writeFigures } from '../figures.ts';
import { commandLine, listed, type PartFigures, Parts, refuse, wholeNumber } from '../parts.ts';
import { LIBTORRENT_SETTINGS, type LibtorrentSetting } from './engines.ts';
import { type FigureName, type Row, table } from './figures.ts';
import { Race } from './run-scenarios.ts';
import type { Size } from './scenarios.ts';

const PARTS = {
  crowd16: [
    'eff_median_16',
    'eff_slowest_16',
    'eff_vs_libtorrent_16',
    'seed_egress_16',
    'duplicates_pct_16',
    'cpu_ms_per_mb_16',
  ],
  crowd8: ['eff_median_8'],
  staggered16: ['eff_median_staggered_16'],
  leavers16: ['eff_median_leavers_16'],
  slow16: ['eff_median_slow_16', 'slow_peers_cost_pct'],
  far16: ['eff_median_far_16'],
  liars16: ['liars_cost_pct'],
  pair: ['pair_mb_s', 'pair_sender_cpu', 'pair_receiver_cpu', 'pair_sender_mb', 'pair_receiver_mb'],
  serve: ['serve_above_idle_mb', 'serve_loop_p99_ms'],
} as const satisfies PartFigures<FigureName>;

const HELP = `Measures how fast peers distribute a file, compared with the theoretical minimum and with libtorrent.

    npm run bench -- swarm [--json FILE] [--only NAME[,NAME]] [--rounds N] [--libtorrent SETTINGS]
                           [--peers N] [--mbit N] [--mib N] [--chunk-kib N] [--delay-ms N]
                           [--folder FOLDER]

  --json FILE            also write the figures to a file, as a JSON array
  --only NAMES           run only these comma-separated parts or figures
  --rounds N             number of rounds, of which the median counts (default 3)
  --libtorrent SETTINGS  comma-separated libtorrent settings to compare with: default, tuned, super; or none (default: all)
  --peers N              number of receiving peers, in all parts except pair
  --mbit N               uplink of each peer in Mbit/s, in all parts except pair
  --mib N                size of the file in MiB
  --chunk-kib N          size of a chunk (and of libtorrent's pieces) in KiB (default 128)
  --delay-ms N           latency between peers in the part far16 (default 50)
  --folder FOLDER        folder for the files of the peers (default: the folder for temporary files)
  --help                 show this help

It creates network namespaces, which needs root and iproute2 (tools/apt.sh iproute2), and removes them at the end, also after
Ctrl-C. BENCH_KEEP=1 keeps the peers' folders. BENCH_PROFILE="--cpu-prof --cpu-prof-dir=DIR" is passed to the Node of each peer.

Parts and their figures:
${listed(PARTS)}

Examples:
  npm run bench -- swarm --json figures.json --rounds 1             everything once
  npm run bench -- swarm --only eff_median_16 --libtorrent none     ours alone
  npm run bench -- swarm --only crowd8,pair --rounds 5
  npm run bench -- swarm --only pair --mib 512 --chunk-kib 1024 --libtorrent tuned    a pretrained model between two peers
  npm run bench -- swarm --only crowd16 --peers 4 --mbit 50 --mib 16 --rounds 1    to see that it works`;

const PAIR_MIB = 256;
/** Uplink of the serving peer. Mbit/s */
const SERVER_MBIT = 40;

const { values } = commandLine(HELP, {
  options: {
    json: { type: 'string' },
    only: { type: 'string' },
    rounds: { type: 'string', default: '3' },
    libtorrent: { type: 'string', default: LIBTORRENT_SETTINGS.join(',') },
    peers: { type: 'string' },
    mbit: { type: 'string' },
    mib: { type: 'string' },
    'chunk-kib': { type: 'string', default: '128' },
    'delay-ms': { type: 'string', default: '50' },
    folder: { type: 'string', default: tmpdir() },
  },
});

const progress = (line: string): void => console.error(line);
const parts = new Parts<keyof typeof PARTS, Row>(PARTS, values.only, progress);
const settings = values.libtorrent === 'none' ? [] : values.libtorrent.split(',');
for (const name of settings) {
  if (!LIBTORRENT_SETTINGS.includes(name as LibtorrentSetting))
    refuse(`"${name}" is not a libtorrent setting. See --help.`);
}
const chunkKib = wholeNumber('chunk-kib', values['chunk-kib']);
const size = (peers: number, mbit: number, mib: number): Size => ({
  peers: wholeNumber('peers', values.peers ?? String(peers)),
  mbit: wholeNumber('mbit', values.mbit ?? String(mbit)),
  mib: wholeNumber('mib', values.mib ?? String(mib)),
  chunkKib,
});
const large = size(16, 20, 64);
const small = size(8, 20, 32);
const calm = size(8, 5, 32);
const race = new Race({
  rounds: wholeNumber('rounds', values.rounds),
  libtorrent: settings as readonly LibtorrentSetting[],
  folder: values.folder,
  progress,
});

await parts.run('crowd16', () => race.crowd16(large));
await parts.run('crowd8', () => race.crowd8(small));
await parts.run('staggered16', () => race.staggered16(large));
await parts.run('leavers16', () => race.leavers16(large));
await parts.run('slow16', () => race.slow16(large));
await parts.run('far16', () => race.far16(large, wholeNumber('delay-ms', values['delay-ms'])));
await parts.run('liars16', () => race.liars16(large));
await parts.run('pair', () => race.pair(wholeNumber('mib', values.mib ?? String(PAIR_MIB)), chunkKib));
await parts.run('serve', () => race.serve(calm, SERVER_MBIT));

console.log(table(parts.rows));
if ([values.peers, values.mbit, values.mib].some((flag) => flag !== undefined))
  console.log('\nThe sizes were changed, so the figures are not comparable with those of the default sizes.');
if (values.json !== undefined) await writeFigures(values.json, parts.rows);
