import { modelServersPython } from '../../test/code/python.ts';
import { grid, round } from '../figures.ts';
import { commandLine, refuse, wholeNumber } from '../parts.ts';
import { CPU_KINDS, type Measurement, measure } from './measure.ts';
import { type Network, outputsIn } from './requests.ts';
import { type PeerSetting, type Server, type ServerOptions, startMurmuration, startPeer } from './servers.ts';

const MANY = 64;
/** Of the largest output. Batches of other sizes round differently. */
const TOLERANCE = 1e-4;

const ALONE = { batch: 1, waitMs: 0, copies: 1 };
/** Those without a batch are for one client, and the others for many. */
const SETTINGS: Readonly<Record<Network, readonly PeerSetting[]>> = {
  cnn: [
    { peer: 'KServe', mode: 'loop', ...ALONE },
    { peer: 'LitServe', mode: 'zmq', ...ALONE },
    { peer: 'LitServe', mode: 'queue', ...ALONE },
    { peer: 'KServe', mode: 'loop', batch: 64, waitMs: 0, copies: 1 },
    { peer: 'KServe', mode: 'thread', batch: 64, waitMs: 0, copies: 1 },
    { peer: 'LitServe', mode: 'zmq', batch: 32, waitMs: 10, copies: 1 },
    { peer: 'LitServe', mode: 'queue', batch: 32, waitMs: 50, copies: 1 },
    { peer: 'KServe', mode: 'loop', batch: 64, waitMs: 0, copies: 2 },
  ],
  // A row costs least in a batch of about four.
  resnet: [
    { peer: 'KServe', mode: 'loop', ...ALONE },
    { peer: 'LitServe', mode: 'zmq', ...ALONE },
    { peer: 'KServe', mode: 'thread', batch: 4, waitMs: 0, copies: 1 },
    { peer: 'LitServe', mode: 'zmq', batch: 4, waitMs: 10, copies: 1 },
    { peer: 'LitServe', mode: 'zmq', batch: 4, waitMs: 10, copies: 2 },
  ],
};

const HELP = `Serves the same PyTorch network with an embedded cluster, with KServe's Python server and with LitServe, one after another.
It fails unless all give the same outputs. Needs Linux and micromamba.

    npm run bench -- code-serving [--only A,B] [--seconds N] [--threads N]

  --only A,B   cnn: LeNet-5 with 28 x 28 pixels. resnet: ResNet-18 with 224 x 224 (default: both)
  --seconds N  of each measurement, after a third of that for warming up (default 6)
  --threads N  of PyTorch in each process (default 1)
  --help       show this help`;

const { values } = commandLine(HELP, {
  options: {
    only: { type: 'string', default: Object.keys(SETTINGS).join(',') },
    seconds: { type: 'string', default: '6' },
    threads: { type: 'string', default: '1' },
  },
});
const isNetwork = (name: string): name is Network => Object.hasOwn(SETTINGS, name);
const networks = values.only.split(',').map((one) => (isNetwork(one) ? one : refuse(`--only ${one}: see --help.`)));
const seconds = wholeNumber('seconds', values.seconds);
const threads = wholeNumber('threads', values.threads);

interface Line extends Measurement {
  readonly server: string;
  readonly clients: number;
  /** Whether it is a peer with as many copies of the network as Murmuration has. */
  readonly isCompared: boolean;
}

const python = await modelServersPython();
for (const network of networks) {
  const lines = await measureAll({ network, python, threads });
  const difference = largestDifference(network, lines);
  console.log(`${network}: the outputs differ by at most ${round(difference)} of the largest one.\n`);
  if (!(difference <= TOLERANCE)) throw new Error('The servers do not compute the same.');
  for (const clients of [1, MANY]) console.log(`${tableOf(lines.filter((line) => line.clients === clients))}\n`);
}

async function measureAll(options: ServerOptions): Promise<readonly Line[]> {
  const lines: Line[] = [];
  const add = async (
    server: string,
    { target, processes }: Pick<Server, 'target' | 'processes'>,
    clients: number,
    isCompared = false,
  ) => {
    const measured = await measure(target, processes, clients, seconds);
    console.error(`${options.network}, ${server}, ${clients}: ${round(measured.perSecond)} requests a second`);
    lines.push({ ...measured, server, clients, isCompared });
  };
  {
    await using ours = await startMurmuration(options);
    for (const clients of [MANY, 1]) {
      await add('Murmuration', ours, clients);
      await add('Murmuration without the node port', { target: ours.direct, processes: ours.processes }, clients);
    }
  }
  for (const setting of SETTINGS[options.network]) {
    const { peer, mode, batch, waitMs, copies } = setting;
    const name = `${peer} (${mode}, batch ${batch}, ${waitMs} ms${copies > 1 ? `, ${copies} copies` : ''})`;
    await using server = await startPeer(setting, options);
    await add(name, server, batch === 1 ? 1 : MANY, copies === 1);
  }
  return lines;
}

function largestDifference(network: Network, lines: readonly Line[]): number {
  const [first = [], ...others] = lines.flatMap(({ responses }) =>
    responses.map((one) => [...outputsIn(network, one)]),
  );
  const differences = others.map((outputs) => Math.max(...outputs.map((one, at) => Math.abs(one - (first[at] ?? 0)))));
  return Math.max(...differences) / Math.max(...first.map(Math.abs));
}

function tableOf(lines: readonly Line[]): string {
  const [faster] = lines.filter(({ isCompared }) => isCompared).sort((a, b) => b.perSecond - a.perSecond);
  const figures = (line: Line) =>
    (['perSecond', 'medianMs', 'p99Ms'] as const).flatMap((name) => [
      String(round(line[name])),
      (line[name] / (faster?.[name] ?? Number.NaN)).toFixed(2),
    ]);
  const cpu = ({ cpuMs }: Line) => CPU_KINDS.map((kind) => cpuMs[kind]?.toFixed(2) ?? '');
  return grid(
    [
      'server',
      'clients',
      'requests',
      'a second',
      'ratio',
      'median ms',
      'ratio',
      'p99 ms',
      'ratio',
      ...CPU_KINDS.map((kind) => `CPU ms of ${kind}`),
    ],
    lines.map((line) => [line.server, String(line.clients), String(line.requests), ...figures(line), ...cpu(line)]),
  );
}
