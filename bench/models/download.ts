import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../test/free-port.ts';
import { MockHub } from '../../test/unit/ml/pretrained/mock-hub.ts';
import { grid } from '../figures.ts';
import { Fleet } from '../learning/processes/fleet.ts';
import { monotonicMs } from '../learning/processes/messages.ts';
import { libtorrent } from '../swarm/engines.ts';
import type { PeerConfig } from '../swarm/messages.ts';
import { PeerProcess } from '../swarm/process.ts';
import type { Context } from './context.ts';
import { complete, fleetOptions, type ModelStatus, modelOf, peakRssOf, reported, reportedByAll } from './stage.ts';

export const DOWNLOAD_RUNS = ['fleet', 'libtorrent'] as const;
const VALIDATORS = 4;
const REPOSITORY = 'bench/model';
const PIECE_BYTES = 2 ** 20;
const TIMEOUT_MS = 300_000;

interface Transfer {
  /** Size of the weights. */
  readonly bytes: number;
  readonly seconds: number;
  /** The largest of all processes. */
  readonly peakBytes: number;
}

interface FleetTransfer extends Transfer {
  readonly hubBytes: number;
  /** Until the first validator has stored the base. */
  readonly firstSeconds: number;
  /** Of all validators together. It includes loading the model in those that have it. */
  readonly cpuSeconds: number;
  /** From the deletion of a volume to a completion by that validator. */
  readonly recoverySeconds?: number;
}

/** Measures how a model gets from a hub to a fleet, and back to a validator that has lost its volume. */
export async function download(context: Context): Promise<string> {
  if (context.isWanted('fleet')) await context.measure('download-fleet', () => toFleet(context));
  if (context.isWanted('libtorrent')) await context.measure('download-libtorrent', () => withLibtorrent(context));
  const ours = context.saved<FleetTransfer>('download-fleet');
  const peer = context.saved<Transfer>('download-libtorrent');
  const mb = (bytes?: number): string => (bytes === undefined ? '' : (bytes / 1e6).toFixed(0));
  const both = (cell: (one: Transfer) => string): string[] => [ours, peer].map((one) => (one ? cell(one) : ''));
  return grid(
    ['', `${VALIDATORS} validators`, `libtorrent, a seed and ${VALIDATORS} peers`],
    [
      ['weights, MB', ...both(({ bytes }) => mb(bytes))],
      ['sent by the hub, MB', mb(ours?.hubBytes), ''],
      ['seconds until the first has the model', ours?.firstSeconds.toFixed(1) ?? '', ''],
      ['seconds until all have it', ...both(({ seconds }) => seconds.toFixed(1))],
      ['MB/s for each receiver', ...both(({ bytes, seconds }) => mb(bytes / seconds))],
      ['seconds of CPU, all validators', ours?.cpuSeconds.toFixed(0) ?? '', ''],
      ['peak RSS, MB', ...both(({ peakBytes }) => mb(peakBytes))],
      ['seconds from a lost volume to a completion, without the hub', ours?.recoverySeconds?.toFixed(1) ?? '', ''],
    ],
  );
}

async function toFleet(context: Context): Promise<FleetTransfer> {
  const folder = context.model('gpt2');
  const bytes = statSync(join(folder, 'model.safetensors')).size;
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  await using online = new AsyncDisposableStack();
  const hub = online.use(await MockHub.start({ [REPOSITORY]: { folder, isFixed: true } }));
  hub.commit(REPOSITORY); // hashes the files before the clock starts
  const model = modelOf({ task: 'generation', architecture: { pretrained: { hub: REPOSITORY, endpoint: hub.url } } });
  const options = fleetOptions(context, { validators: VALIDATORS, model, claims: {}, signal });
  await using fleet = await Fleet.start(options, async () => undefined);
  const pin = await reportedByAll(fleet, signal, ({ pretrained }) => pretrained?.pin);
  const cpu = async (): Promise<number> => (await fleet.cpuTime()).all;
  let cpuSeconds = -(await cpu());
  await fleet.amend({ ...model, pin });
  let started = monotonicMs();
  const elapsed = (): number => (monotonicMs() - started) / 1000;

  const baseOf = ({ pretrained }: ModelStatus) => pretrained?.base;
  await reported(fleet, signal, (all) => all.find(baseOf));
  const firstSeconds = elapsed();
  context.log('the first validator has the model');
  // Each peak is read when its validator has the base, since it loads the model afterwards.
  const peaks = new Map<object, number>();
  const notePeaks = (all: readonly ModelStatus[]): void => {
    for (const [at, one] of fleet.validators.entries())
      if (!peaks.has(one) || !baseOf(all[at] ?? {})) peaks.set(one, peakRssOf(one));
  };
  notePeaks([]);
  const base = await reported(fleet, signal, (all) => {
    notePeaks(all);
    return all.every(baseOf) ? all[0]?.pretrained?.base : undefined;
  });
  const [seconds, peakBytes, hubBytes] = [elapsed(), Math.max(...peaks.values()), hub.weightBytes];
  cpuSeconds += await cpu();
  const transfer = { bytes, seconds, peakBytes, hubBytes, firstSeconds, cpuSeconds };
  context.save('download-fleet', transfer);

  await fleet.amend({ ...model, pin, base });
  const answerOfFirst = async (): Promise<string | undefined> => {
    // Until it serves the model itself, it would forward the request.
    await reportedByAll(fleet, signal, ({ serves }) => serves);
    return fleet.validators[0] && complete(fleet.validators[0], signal);
  };
  const before = await answerOfFirst();
  await online.disposeAsync();
  started = monotonicMs();
  await fleet.restart(0, 'deleted');
  const after = await answerOfFirst();
  if (after !== before) throw new Error(`The completion has changed from "${before}" to "${after}".`);
  return { ...transfer, recoverySeconds: elapsed() };
}

async function withLibtorrent(context: Context): Promise<Transfer> {
  const path = join(context.model('gpt2'), 'model.safetensors');
  const file = { path, bytes: statSync(path).size, chunkBytes: PIECE_BYTES, seed: 1 };
  const addresses = Array.from({ length: 1 + VALIDATORS }, (_, at) => `127.0.0.${1 + at}`);
  const port = await freePort();
  const { command, prepare } = libtorrent('tuned');
  const [engine] = await prepare(addresses, port, file);
  await using stack = new AsyncDisposableStack();
  const start = (own: Pick<PeerConfig, 'index' | 'role' | 'version'>): PeerProcess => {
    const folder = context.folder();
    const config = join(folder, 'config.json');
    writeFileSync(config, JSON.stringify({ ...own, folder, file, addresses, port, engine } satisfies PeerConfig));
    const peer = new PeerProcess(own.role, [command[0], [...command.slice(1), config]], folder);
    return stack.adopt(peer, () => peer.stop());
  };
  const seed = start({ index: 0, role: 'seed' });
  const { version = '' } = await seed.next('up');
  const receivers = Array.from({ length: VALIDATORS }, (_, at) => start({ index: 1 + at, role: 'receiver', version }));
  await Promise.all(receivers.map((peer) => peer.next('up')));
  const peers = [seed, ...receivers];
  for (const peer of peers) peer.tell({ do: 'meet' });
  await Promise.all(peers.map((peer) => peer.next('ready')));
  for (const peer of receivers) peer.tell({ do: 'go', at: monotonicMs() });
  const ms = Math.max(...(await Promise.all(receivers.map(async (peer) => (await peer.next('done')).ms))));
  for (const peer of peers) peer.tell({ do: 'stats' });
  const stats = await Promise.all(peers.map((peer) => peer.next('stats')));
  const peakBytes = 1e6 * Math.max(...stats.map(({ maxRssMb }) => maxRssMb));
  return { bytes: file.bytes, seconds: ms / 1000, peakBytes };
}
