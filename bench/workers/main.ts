import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { argMax } from '../../src/ml/learning/task/logits.ts';
import { download } from '../../test/models/download.ts';
import { vulkanEnv } from '../../test/unit/ml/graph/vulkan.ts';
import { grid, median, table } from '../figures.ts';
import { commandLine, refuse, wholeNumber } from '../parts.ts';
import { type Calibration, calibrate, DISTANCE_COLUMNS } from './calibration.ts';
import { BACKDOOR, backdoor, CHEATS, hidden } from './cheats.ts';
import { type Attack, attack } from './rollbacks.ts';
import { ALONE, HOST } from './settings.ts';
import { type Trained, type Training, train } from './training.ts';
import { measurePrices } from './virtual/measure-prices.ts';
import { compareSpeeds } from './virtual/speed.ts';
import { adam, adapter, digits, type Workload } from './workloads.ts';

const HELP = `Trains with workers in one process. bench/workers/processes measures seconds with real ones.

  npm run bench -- workers [flags] PART...

  speed       seconds to a loss with LoRA on a virtual clock, by the number of workers
  prices      measures the CPU times that speed charges
  cheats      steps to a loss on the digits, if a quarter of the workers cheat
  backdoor    how often a trigger works afterwards, with and without rollbacks
  layers      distances of replays, for models of layers
  adapters    the same for LoRA, with quantized bases and WebGPU
  smollm2     the same with a real base, which is downloaded
  honest      verdicts on many honest tasks, for a model of layers
  honest-lora the same for LoRA

  --task DIR  the output of bench/models/code_task.py, for speed, prices and the parts with LoRA
  --runs RE   only runs whose name matches
  --seeds N   their number (default: 3)
  --tuning    use seed 1 instead, on which settings are chosen
  --seconds N how long the single validator of speed trains (default: 40)
  --learning JSON  replaces fields of learning of the host in speed
  --tasks N   for each executor in honest and honest-lora (default: 10000)
  --native    also use native TensorFlow, which must be installed`;

const { values: flags, positionals } = commandLine(HELP, {
  allowPositionals: true,
  options: {
    task: { type: 'string' },
    runs: { type: 'string', default: '' },
    seeds: { type: 'string', default: '3' },
    tuning: { type: 'boolean', default: false },
    seconds: { type: 'string', default: '40' },
    learning: { type: 'string', default: '{}' },
    tasks: { type: 'string', default: '10000' },
    native: { type: 'boolean', default: false },
  },
});
if (positionals.some((part) => ['adapters', 'smollm2', 'honest-lora'].includes(part)) && !process.env.VK_DRIVER_FILES) {
  // The loader reads these variables when a process starts.
  const env = { ...process.env, ...(await vulkanEnv()), MURMURATION_WEBGPU: 'off' };
  process.exit(spawnSync(process.execPath, process.argv.slice(1), { env, stdio: 'inherit' }).status ?? 1);
}
using scratch = mkdtempDisposableSync(join(tmpdir(), 'bench-workers-'));
/** Seed 1 was used to choose the outer step. */
const seeds = flags.tuning ? [1] : Array.from({ length: wholeNumber('seeds', flags.seeds) }, (_, at) => at + 2);
const tasks = wholeNumber('tasks', flags.tasks);
const wanted = <T>(runs: Readonly<Record<string, T>>) =>
  Object.entries(runs).filter(([name]) => name.match(flags.runs));
const equal = (workers: number, share = 1): number[] => new Array<number>(workers).fill(share);
const native = flags.native ? (['tensorflow'] as const) : [];
const DIGITS = digits({ preset: 'mlp' }, { batchSize: 4, optimizer: adam(0.003) });

function code(updates: number, rows: number, quantize?: 'int8' | 'int4', realBase?: string): Workload {
  const task = flags.task ?? refuse('This part needs --task. See --help.');
  const texts = (JSON.parse(readFileSync(join(task, 'rows.json'), 'utf8')) as string[]).slice(0, rows);
  const base = { cid: 'base', folder: realBase ?? join(task, 'base'), cache: scratch.path };
  const learning = realBase === undefined ? { optimizer: { ...adam(0.004), momentum: '0.85', nesterov: true } } : {};
  return adapter({ base, texts, updates, learning, ...(quantize && { quantize }) });
}

/** All rows, with these settings. */
function tuned(learning: object): Workload {
  const workload = code(1, Number.POSITIVE_INFINITY);
  return { ...workload, spec: { ...workload.spec, learning } };
}

async function race(runs: Readonly<Record<string, Partial<Training>>>, common: Omit<Training, 'seed'>): Promise<void> {
  const rows: string[][] = [];
  for (const [name, run] of wanted(runs)) {
    const all: Trained[] = [];
    for (const seed of seeds) all.push(await train({ ...common, ...run, seed }));
    const each = (key: keyof Trained, digits = 0): string => all.map((one) => one[key].toFixed(digits)).join(', ');
    rows.push([
      name,
      each('steps'),
      median(all.map(({ steps }) => steps)).toFixed(0),
      each('applied', 2),
      each('dropped'),
    ]);
    console.error(rows.at(-1)?.join(' | '));
  }
  console.log(grid(['run', 'steps', 'median', 'rounds applied', 'dropped'], rows));
}

async function distances(runs: Readonly<Record<string, Calibration>>): Promise<void> {
  for (const [name, run] of wanted(runs)) {
    const rows = await calibrate(name, run);
    console.log(table(rows, DISTANCE_COLUMNS));
    const honest = rows.flatMap(({ worker, replays }) => (worker.startsWith('honest') ? replays : []));
    if (honest.some(({ verdict }) => verdict === 'failed' || verdict === 'forged')) process.exitCode = 1;
  }
}

async function backdoors(): Promise<void> {
  const triggered = gunzipSync(DIGITS.data)
    .toString()
    .trim()
    .split('\n')
    .map((line) => line.split(',').map(Number))
    .filter((row) => row.at(-1) !== BACKDOOR.label)
    .map((row) => row.slice(0, -1).map((value, pixel) => (BACKDOOR.isTrigger(pixel) ? 16 : value)));
  const attacks: Readonly<Record<string, Partial<Attack>>> = {
    none: {},
    'below the tolerance': { cheat: hidden(backdoor), hasRollback: true },
    open: { cheat: backdoor },
    'open, rollback': { cheat: backdoor, hasRollback: true },
    'new identities': { cheat: backdoor, comesBack: true },
    'new identities, rollback': { cheat: backdoor, comesBack: true, hasRollback: true },
  };
  const steps = 1000;
  const rows: string[][] = [];
  for (const [name, how] of wanted(attacks))
    for (const seed of seeds) {
      const { host, trainedSteps, rollbacks, forgeries } = await attack({ workload: DIGITS, seed, steps, ...how });
      const hits = host.predict(triggered).filter((one) => argMax(Float32Array.from(one)) === BACKDOOR.label);
      const shares = [hits.length / triggered.length, host.evaluate().accuracy, trainedSteps / steps];
      const counts = [rollbacks, forgeries.ofDropped, forgeries.ofOthers];
      rows.push([name, String(seed), ...shares.map((share) => share.toFixed(3)), ...counts.map(String)]);
      host.dispose();
    }
  const head = [
    'attack',
    'seed',
    'success',
    'accuracy',
    'time',
    'rollbacks',
    'forgeries of dropped workers',
    'of others',
  ];
  console.log(grid(head, rows));
}

const NORMALIZED = [
  { class_name: 'Flatten' },
  { class_name: 'Dense', config: { units: 16, activation: 'relu' } },
  { class_name: 'BatchNormalization' },
  { class_name: 'Dropout', config: { rate: 0.1 } },
  { class_name: 'Dense', config: { units: 10 } },
];
const normalized = (localSteps: number): Workload =>
  digits({ layers: NORMALIZED }, { batchSize: 16, localSteps, optimizer: adam(0.01) }, 1);
const ofLayers = { executors: ['cpu', ...native], shares: [1, 0.25] } as const;
const onWebGpu = { executors: ['webgpu'], rounds: 3, shares: [1] } as const;

const PARTS: Readonly<Record<string, () => Promise<void>>> = {
  async speed() {
    const workers = wanted({ '4 workers': 4, '8 workers': 8, '16 workers': 16 }).map(([, count]) => count);
    const host = tuned({ ...HOST, ...(JSON.parse(flags.learning) as object) });
    const seconds = wholeNumber('seconds', flags.seconds);
    console.log(await compareSpeeds({ alone: tuned(ALONE), host, workers, seeds, seconds }));
  },
  async prices() {
    console.log(await measurePrices(tuned(HOST)));
  },
  cheats: () =>
    race(
      {
        alone: { shares: [] },
        honest: {},
        ...Object.fromEntries(Object.entries(CHEATS).map(([name, cheat]) => [name, { cheat }])),
      },
      { workload: DIGITS, shares: equal(8), target: 0.2, maxSteps: 3000 },
    ),
  backdoor: backdoors,
  layers: () =>
    distances({
      'mlp, 20 steps': { ...ofLayers, workload: digits({ preset: 'mlp' }), rounds: 20, cheats: 10 },
      'normalized, 20 steps': { ...ofLayers, workload: normalized(20), rounds: 8 },
      'normalized, 300 steps': { ...ofLayers, workload: normalized(300), rounds: 2 },
    }),
  adapters: () =>
    distances({
      float32: { ...onWebGpu, workload: code(4, 600), executors: ['wasm', 'webgpu', ...native] },
      int8: { ...onWebGpu, workload: code(4, 600, 'int8') },
      int4: { ...onWebGpu, workload: code(4, 600, 'int4') },
      'long float32': { ...onWebGpu, workload: code(50, 600), executors: ['wasm'], rounds: 2 },
      'long int4': { ...onWebGpu, workload: code(50, 600, 'int4'), rounds: 1 },
      'cheats float32': { workload: code(10, 600), executors: [], shares: [], rounds: 6, cheats: 2 },
      'cheats int4': { workload: code(10, 600, 'int4'), executors: [], shares: [], rounds: 6, cheats: 2 },
    }),
  async smollm2() {
    const folder = await download('HuggingFaceTB/SmolLM2-135M-Instruct', new AbortController().signal);
    for (const quantize of [undefined, 'int8', 'int4'] as const)
      await distances({
        [quantize ?? 'float32']: { ...onWebGpu, workload: code(4, 600, quantize, folder), rounds: 2 },
      });
  },
  honest: () => distances({ 'normalized, 4 steps': { ...ofLayers, workload: normalized(4), rounds: tasks / 2 } }),
  async 'honest-lora'() {
    const many = (quantize?: 'int8' | 'int4') => ({ ...onWebGpu, workload: code(1, 3000, quantize), rounds: tasks });
    await distances({
      'float32, CPU': { ...many(), executors: ['onnxruntime', 'wasm', ...native] },
      'float32, WebGPU': many(),
      'int8, WebGPU': many('int8'),
      'int4, WebGPU': many('int4'),
    });
  },
};

if (positionals.length === 0 || !positionals.every((name) => name in PARTS)) refuse(HELP);
for (const name of positionals) await PARTS[name]?.();
