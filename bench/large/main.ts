import { type Goal, judged, measured, type Row, row, table, writeFigures } from '../figures.ts';
import { randomGguf } from '../generation/models.ts';
import { startLlamaCpp } from '../generation/servers.ts';
import { commandLine, Parts, refuse } from '../parts.ts';
import { type Hub, startHub } from './hub.ts';
import { LimitedFleet } from './limited-fleet.ts';
import { canEnforce } from './limits.ts';
import { randomModel } from './random-model.ts';
import { firstAnswer, lostVolume, type Serving, speedsOf } from './serve.ts';
import { SHAPES, type ShapeName } from './shapes.ts';

const HELP = `Usage: npm run bench -- large [flags]

Serves Llamas of real shapes on validators whose memory and disk are enforced. See docs/benchmarks/large.md.

  --only PARTS   int8, int4, pipeline, lost-volume, with commas (default: all)
  --shape NAME   ${Object.keys(SHAPES).join(', ')} (default: 8b, and 3b for lost-volume)
  --json FILE    also write the figures to a file, as a JSON array`;

const GIB = 2 ** 30;

interface Setting extends Serving {
  readonly shape: ShapeName;
  readonly validators: number;
  readonly memoryBytes: number;
  readonly diskBytes: number;
}

const SMALL_PODS = { quantize: 'int8', validators: 4, memoryBytes: 4 * GIB, diskBytes: 12 * GIB } as const;
const SETTINGS: Readonly<Record<string, Setting>> = {
  int8: { shape: '8b', quantize: 'int8', validators: 1, memoryBytes: 12 * GIB, diskBytes: 30 * GIB },
  int4: { shape: '8b', quantize: 'int4', validators: 1, memoryBytes: 6.5e9, diskBytes: 30 * GIB },
  pipeline: { ...SMALL_PODS, shape: '8b', copies: 1 },
  'lost-volume': { ...SMALL_PODS, shape: '3b', copies: 2 },
};
const GOALS: Readonly<Record<string, Goal>> = {
  'int8: disk / files': { most: 1.6 },
  'int4: one client': { least: 1 },
  'lost-volume: failed or changed answers': { most: 0 },
};

const text = { type: 'string' } as const;
const { values } = commandLine(HELP, { options: { only: text, shape: text, json: text } });
if (values.shape !== undefined && !(values.shape in SHAPES)) refuse(`There is no shape "${values.shape}". See --help.`);
if (!canEnforce()) refuse('This benchmark creates cgroups and loop devices. Run it as root on Linux.');
const stopped = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stopped.abort());
const log = (line: string): void => console.error(`${process.uptime().toFixed(0)} s: ${line}`);
const hubs = new Map<ShapeName, Hub>();

async function run(setting: Setting): Promise<Row<string>[]> {
  const signal = AbortSignal.any([stopped.signal, AbortSignal.timeout(60 * 60_000)]);
  const shape = (values.shape as ShapeName | undefined) ?? setting.shape;
  const gguf = setting.quantize === 'int4' ? await randomGguf(shape, 'Q4_0', signal) : undefined;
  const hub = hubs.get(shape) ?? (await startHub(await randomModel(SHAPES[shape], signal)));
  hubs.set(shape, hub);
  await using fleet = await LimitedFleet.start({ ...setting, signal, log });
  const rows = await firstAnswer(fleet, hub, setting, signal);
  await using peer = gguf === undefined ? undefined : await startLlamaCpp(gguf, '--flash-attn on', signal);
  const [ours = 0, theirs] = await speedsOf([await fleet.urlOf(0), ...(peer ? [peer.url] : [])], signal);
  rows.push(
    row('one client', ours, 'tokens/s', '', theirs === undefined ? undefined : { name: 'llama.cpp', value: theirs }),
    row('peak memory', fleet.peakMemoryBytes / 1e9, 'GB', ''),
    row('peak disk', fleet.peakDiskBytes / 1e9, 'GB', ''),
    row('disk / files', fleet.peakDiskBytes / hub.fileBytes, '', ''),
  );
  const { copies = 1 } = setting;
  return copies === 1 ? rows : [...rows, ...(await lostVolume(fleet, copies, signal))];
}

const names = Object.fromEntries(Object.keys(SETTINGS).map((name) => [name, []]));
const parts = new Parts<string, Row<string>>(names, values.only, log);
for (const [part, setting] of Object.entries(SETTINGS))
  await parts.run(part, async () => (await run(setting)).map((one) => ({ ...one, name: `${part}: ${one.name}` })));
for (const hub of hubs.values()) await hub[Symbol.asyncDispose]();
console.log(
  table<Row<string>>(parts.rows, {
    ...measured,
    ...judged<string>(GOALS, ({ ratio, value }) => ratio ?? value),
    '': ({ peer, peerValue, ratio, detail }) => (peer === undefined ? detail : `${peer}: ${peerValue}, ratio ${ratio}`),
  }),
);
if (values.json !== undefined) await writeFigures(values.json, parts.rows);
