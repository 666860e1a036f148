import { existsSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../test/free-port.ts';
import { download as downloadFromHub } from '../../test/models/download.ts';
import { MockHub } from '../../test/unit/ml/pretrained/mock-hub.ts';
import { grid } from '../figures.ts';
import { Fleet } from '../learning/processes/fleet.ts';
import { monotonicMs } from '../learning/processes/messages.ts';
import { libtorrent } from '../swarm/engines.ts';
import type { PeerConfig, PeerStats } from '../swarm/messages.ts';
import { PeerProcess } from '../swarm/process.ts';
import type { Context } from './context.ts';
import { type Floor, floorOf } from './download-floor.ts';
import { complete, fleetOptions, type ModelStatus, modelOf, peakRssOf, reported, reportedByAll } from './stage.ts';

export const DOWNLOAD_RUNS = ['fleet', 'libtorrent', 'floor'] as const;
const VALIDATORS = 4;
const REPOSITORY = 'bench/model';
const WEIGHTS = 'model.safetensors';
const PIECE_BYTES = 2 ** 20;
const TIMEOUT_MS = 300_000;
const HUB_TIMEOUT_MS = 1_800_000;

interface Transfer {
  /** Size of the weights. */
  readonly bytes: number;
  readonly seconds: number;
  /** Of all processes together. For validators, it includes loading the model in those that have it. */
  readonly cpuSeconds: number;
  /** The largest of all processes. */
  readonly peakBytes: number;
}

interface FleetTransfer extends Transfer {
  readonly hubBytes: number;
  /** Until the first validator begins to download. They read the file of the charter every 2 s. */
  readonly beginSeconds: number;
  /** Until no validator downloads from the hub any more. */
  readonly hubSeconds: number;
  /** Until all validators have all chunks. */
  readonly chunksSeconds: number;
  /** Until the first validator has stored the base. */
  readonly firstSeconds: number;
  /** From the deletion of a volume to a completion by that validator. */
  readonly recoverySeconds?: number;
}

/** Measures how a model gets from a hub to a fleet, and back to a validator that has lost its volume. */
export async function download(context: Context): Promise<string> {
  const runs = {
    fleet: (folder: string) => toFleet(context, folder),
    libtorrent: (folder: string) => withLibtorrent(context, join(folder, WEIGHTS)),
    floor: (folder: string) => floorOf(join(folder, WEIGHTS), VALIDATORS, context.folder()),
  };
  for (const run of DOWNLOAD_RUNS)
    if (context.isWanted(run))
      await context.measure(`download-${run}`, async () => await runs[run](await modelFolder(context)));
  const floor = context.saved<Floor>('download-floor');
  const ours = context.saved<FleetTransfer>('download-fleet');
  const peer = context.saved<Transfer>('download-libtorrent');
  const mb = (bytes?: number): string => (bytes === undefined ? '' : (bytes / 1e6).toFixed(0));
  const both = (cell: (one: Transfer) => string): string[] => [ours, peer].map((one) => (one ? cell(one) : ''));
  return grid(
    ['', `${VALIDATORS} validators`, `libtorrent, a seed and ${VALIDATORS} peers`],
    [
      ['weights, MB', ...both(({ bytes }) => mb(bytes))],
      ['sent by the hub, MB', mb(ours?.hubBytes), ''],
      ['seconds until the first begins', ours?.beginSeconds.toFixed(1) ?? '', ''],
      ['seconds until the hub has sent all', ours?.hubSeconds.toFixed(1) ?? '', ''],
      ['seconds until all have all chunks', ours?.chunksSeconds.toFixed(1) ?? '', ''],
      ['seconds until the first has the model', ours?.firstSeconds.toFixed(1) ?? '', ''],
      ['seconds until all have it', ...both(({ seconds }) => seconds.toFixed(1))],
      ['MB/s for each receiver', ...both(({ bytes, seconds }) => mb(bytes / seconds))],
      ['seconds of CPU, all processes', ...both(({ cpuSeconds }) => cpuSeconds.toFixed(1))],
      ['seconds of CPU that both hashes need alone', floor?.hashSeconds.toFixed(1) ?? '', ''],
      ['seconds that writing and syncing need alone', floor?.diskSeconds.toFixed(1) ?? '', ''],
      ['peak RSS, MB', ...both(({ peakBytes }) => mb(peakBytes))],
      ['seconds from a lost volume to a completion, without the hub', ours?.recoverySeconds?.toFixed(1) ?? '', ''],
    ],
  );
}

/** The folder of gpt2. If --models lacks it, it is downloaded as validators do, which needs no Python. */
async function modelFolder(context: Context): Promise<string> {
  const { isTiny, models } = context.options;
  if (isTiny || existsSync(join(models, 'gpt2', WEIGHTS))) return context.model('gpt2');
  return downloadFromHub('openai-community/gpt2', AbortSignal.timeout(HUB_TIMEOUT_MS));
}

async function toFleet(context: Context, folder: string): Promise<FleetTransfer> {
  const bytes = statSync(join(folder, WEIGHTS)).size;
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  await using online = new AsyncDisposableStack();
  const hub = online.use(await MockHub.start({ [REPOSITORY]: { folder, isFixed: true } }));
  // Like the seed of libtorrent, the hub hashes and reads its files before the clock starts.
  await (await fetch(`${hub.url}/${REPOSITORY}/resolve/main/${WEIGHTS}`, { headers: { range: 'bytes=0-7' } })).bytes();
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
  /** When each step was first seen to be over. The steps are in their order, and a later one ends those before it. */
  const ends: number[] = [];
  const noteSteps = (all: readonly ModelStatus[]): void => {
    const fromPeers = all.map(shareFromPeers);
    const areOver = [
      all.some(({ pretrained }) => pretrained?.download),
      fromPeers.every((share) => share > 0),
      fromPeers.every((share) => share === 1),
    ];
    while (ends.length <= areOver.lastIndexOf(true)) ends.push(elapsed());
  };
  let firstSeconds = 0;
  // Each peak is read when its validator has the base, since it loads the model afterwards.
  const peaks = new Map<object, number>();
  const notePeaks = (all: readonly ModelStatus[]): void => {
    for (const [at, one] of fleet.validators.entries())
      if (!peaks.has(one) || !baseOf(all[at] ?? {})) peaks.set(one, peakRssOf(one));
  };
  notePeaks([]);
  const base = await reported(fleet, signal, (all) => {
    notePeaks(all);
    noteSteps(all);
    if (all.some(baseOf)) firstSeconds ||= elapsed();
    return all.every(baseOf) ? all[0]?.pretrained?.base : undefined;
  });
  const [seconds, peakBytes, hubBytes] = [elapsed(), Math.max(...peaks.values()), hub.weightBytes];
  cpuSeconds += await cpu();
  const [beginSeconds = seconds, hubSeconds = seconds, chunksSeconds = seconds] = ends;
  const steps = { beginSeconds, hubSeconds, chunksSeconds, firstSeconds };
  const transfer = { bytes, seconds, peakBytes, hubBytes, cpuSeconds, ...steps };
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

/** How much a validator has of the chunks that it fetches from its peers, from 0 to 1. */
function shareFromPeers({ pretrained }: ModelStatus): number {
  if (pretrained?.base !== undefined) return 1;
  return pretrained?.download?.from === 'peers' ? pretrained.download.bytes / pretrained.download.of : 0;
}

async function withLibtorrent(context: Context, path: string): Promise<Transfer> {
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
  const statsOfAll = (): Promise<readonly PeerStats[]> => {
    for (const peer of peers) peer.tell({ do: 'stats' });
    return Promise.all(peers.map((peer) => peer.next('stats')));
  };
  const cpuOf = (all: readonly PeerStats[]): number => all.reduce((sum, { cpuMs }) => sum + cpuMs / 1000, 0);
  const before = await statsOfAll();
  for (const peer of receivers) peer.tell({ do: 'go', at: monotonicMs() });
  const ms = Math.max(...(await Promise.all(receivers.map(async (peer) => (await peer.next('done')).ms))));
  const stats = await statsOfAll();
  const peakBytes = 1e6 * Math.max(...stats.map(({ maxRssMb }) => maxRssMb));
  return { bytes: file.bytes, seconds: ms / 1000, cpuSeconds: cpuOf(stats) - cpuOf(before), peakBytes };
}
