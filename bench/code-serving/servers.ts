/** Starts the servers, each on loopback. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LABELS } from '../../src/api/index.ts';
import { Pod, Service } from '../../src/lib/kube/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { freePort } from '../../test/free-port.ts';
import { eventually, Home } from '../../test/scenario/cluster.ts';
import { family, type Running } from '../../test/scenario/processes.ts';
import { sendLoad, type Target } from './load.ts';
import { bareRequest, type Network, openInferenceRequest } from './requests.ts';

const APP = join(import.meta.dirname, 'app');
const HOST = '127.0.0.1';
const START_SECONDS = 120;
const COPIES_SECONDS = 5;

export const PEERS = {
  KServe: { script: 'with_kserve.py', request: openInferenceRequest },
  LitServe: { script: 'with_litserve.py', request: bareRequest },
} as const;

export interface PeerSetting {
  readonly peer: keyof typeof PEERS;
  /** Where KServe computes a batch, or how LitServe passes results on. */
  readonly mode: 'loop' | 'thread' | 'zmq' | 'queue';
  /** The most rows of a batch. */
  readonly batch: number;
  /** How long a batch waits for more requests. */
  readonly waitMs: number;
  /** Processes that compute the network. */
  readonly copies: number;
}

export interface ServerOptions {
  readonly network: Network;
  readonly python: string;
  /** Of PyTorch, in each process. */
  readonly threads: number;
}

export interface Server extends AsyncDisposable {
  readonly target: Target;
  readonly processes: readonly Running[];
}

const envOf = (threads: number) => ({ OMP_NUM_THREADS: String(threads), DO_NOT_TRACK: '1', OTEL_SDK_DISABLED: 'true' });

const answers = (target: Target): Promise<unknown> =>
  eventually('the first answer', START_SECONDS, () => sendLoad(target, 1, 0));

/** An embedded cluster with one validator. `target` is the node port, and `direct` the port of the validator. */
export async function startMurmuration(options: ServerOptions): Promise<Server & { readonly direct: Target }> {
  const { network, python, threads } = options;
  await using stack = new AsyncDisposableStack();
  const home = stack.adopt(await Home.make(envOf(threads)), (made) => made.remove());
  await home.done(
    'train',
    join(APP, 'train.py'),
    '--name',
    network,
    '--python',
    python,
    '--validators',
    '1',
    '--',
    network,
  );
  const namespace = 'default';
  await home.client.patch(
    Model,
    { namespace, name: network },
    { spec: { serving: { service: { type: 'NodePort' } } } },
  );
  const { nodePort, port } = await eventually('the node port', START_SECONDS, async () => {
    const { nodePort, port } = (await home.find(Service, `${network}-serving`))?.spec?.ports?.[0] ?? {};
    return nodePort !== undefined && port !== undefined && { nodePort, port };
  });
  const target = { ...openInferenceRequest(network), host: HOST, port: nodePort };
  await answers(target);
  const { items } = await home.client.list(Pod, { namespace });
  const [validator = ''] = items.flatMap(({ metadata }) => metadata.labels?.[LABELS.servingFor] ?? []);
  const host = (await home.find(Pod, validator))?.status?.podIP;
  if (host === undefined) throw new Error('The validator has no address.');
  const processes = await home.processes();
  return Object.assign(stack.move(), { target, direct: { ...target, host, port }, processes });
}

export async function startPeer(setting: PeerSetting, { network, python, threads }: ServerOptions): Promise<Server> {
  const { peer, mode, batch, waitMs, copies } = setting;
  const { script, request } = PEERS[peer];
  const port = await freePort();
  const words = [join(import.meta.dirname, 'peers', script), network, port, batch, waitMs, copies, mode].map(String);
  await using stack = new AsyncDisposableStack();
  // A killed server leaves its sockets there.
  const folder = await mkdtemp(join(tmpdir(), 'code-serving-'));
  stack.defer(() => rm(folder, { recursive: true, force: true }));
  const env = { PATH: process.env.PATH, TMPDIR: folder, PYTHONPATH: APP, PYTHONWARNINGS: 'ignore', ...envOf(threads) };
  const child = spawn(python, words, { env, stdio: ['ignore', 'ignore', 'inherit'] });
  await once(child, 'spawn');
  const processes = () => family(child.pid ?? Number.NaN);
  stack.defer(async () => {
    for (const { pid } of await processes()) process.kill(pid, 'SIGKILL');
  });
  const target = { ...request(network), host: HOST, port };
  await answers(target);
  // The first copy answers before the others have started.
  if (copies > 1) await sendLoad(target, copies, COPIES_SECONDS);
  const running = await processes();
  return Object.assign(stack.move(), { target, processes: running });
}
