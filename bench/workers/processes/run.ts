import { type ChildProcess, fork } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { generateIdentity } from '../../../src/network/membership/index.ts';
import { peerIdSuffix } from '../../../src/network/overlay/index.ts';
import { workersAddress } from '../../../src/validator/workers/port.ts';
import { freePort } from '../../../test/free-port.ts';
import type { RunningValidator } from '../../learning/processes/fleet.ts';
import { monotonicMs } from '../../learning/processes/messages.ts';
import { LIKE_IMAGE } from '../../learning/processes/process.ts';
import { uidOf } from '../../learning/processes/runs.ts';
import { CpuQuota } from '../../models/cpu-quota.ts';
import type { LossPoint } from '../../models/loss-curve.ts';
import type { RunOptions } from '../../models/scaling-runs.ts';
import { modelOf, reported, startFleet } from '../../models/stage.ts';
import { samplesOf, sum } from '../../operator/parse-metrics.ts';
import type { PeerConfig } from './peer.ts';

const SETUP_SECONDS = 300;
/** The adapter is recorded after numbers of updates that grow by this factor, and evaluated at this many times. */
const RECORDED = [...new Set(Array.from({ length: 400 }, (_, at) => Math.round(1.025 ** at)))];
const POINTS = 12;

export interface Scenario {
  /** The CPU of each worker, as a multiple of the share. */
  readonly speeds: readonly number[];
  readonly isSlow?: boolean;
  /** What every fourth worker does. */
  readonly cheat?: string;
}

export interface Run {
  readonly curve: readonly LossPoint[];
  /** The parts of their shares that were used. */
  readonly used: { readonly host: number; readonly replays: number; readonly workers: number };
  readonly dropped: { readonly honest: number; readonly cheating: number };
  readonly counts: Readonly<Record<string, number>>;
  readonly certifiedAge: number | undefined;
}

/** Trains one validator with workers. The time begins when all have loaded the model, and includes their probation. */
export async function run(options: Scenario & Omit<RunOptions, 'size' | 'link'>): Promise<Run> {
  const { context, task, speeds, seconds, share, isSlow = false } = options;
  await using stack = new AsyncDisposableStack();
  const signal = AbortSignal.timeout(1000 * (SETUP_SECONDS + seconds));
  const identities = await Promise.all(speeds.map(generateIdentity));
  const lenders = identities.map((one, at) => ({
    ...one,
    name: `worker-${at}`,
    cheat: at % 4 === 0 ? options.cheat : undefined,
  }));
  const spec = task.spec({ ...options.learning, ...(speeds.length > 0 && { workers: { admit: 'Invited' } }) });
  const model = {
    ...modelOf(spec),
    uid: uidOf(options.seed),
    workers: lenders.map(({ peerId, name }) => ({ peerId, name, notAfter: 2 ** 32 })),
  };
  const script = [
    join(import.meta.dirname, 'validator.ts'),
    String(await freePort()),
    isSlow ? 'slow' : 'fast',
  ] as const;
  const fleet = stack.use(
    await startFleet(context, {
      validators: 1,
      model,
      claims: task.claims,
      recorded: () => RECORDED,
      script: () => script,
      signal,
    }),
  );
  const [host] = fleet.validators as [RunningValidator];
  const terms = {
    network: host.config.network,
    model: model.name,
    modelUid: model.uid,
    until: new Date(1000 * 2 ** 32),
    addresses: host.member.addresses.map(workersAddress),
    hosts: [host.member.peerId],
  };
  const workers = lenders.map(({ key, name, cheat }) =>
    stack.adopt(
      startPeer({ invitation: { ...terms, name, identity: key }, folder: context.folder(), isSlow, cheat }),
      (child) => void child.kill('SIGKILL'),
    ),
  );
  await reported(
    fleet,
    signal,
    ([first]) =>
      (first?.workers?.peers ?? []).filter(({ state }) => state === 'probation').length === speeds.length || undefined,
  );

  context.log(`training for ${seconds} s`);
  const [started, replayMs] = [monotonicMs(), replayTimeOf(host.process.pid)];
  // Replays have one more share, of which training gets nothing.
  const ofHost = stack.use(
    new CpuQuota([host.process], share, () => Math.min(replayMs(), share * (monotonicMs() - started))),
  );
  const quotas = workers.map((child, at) => stack.use(new CpuQuota([child], share * (speeds[at] ?? 1))));
  fleet.go();
  await sleep(1000 * seconds);
  for (const quota of [ofHost, ...quotas]) quota[Symbol.dispose]();
  const used = {
    host: ofHost.usedShare / share,
    replays: replayMs() / (1000 * seconds * share),
    workers: quotas.reduce((total, { usedShare }) => total + usedShare / share / quotas.length, 0),
  };
  const status = await reported(fleet, signal, ([first]) => first);
  const counts = countsOf(await (await fetch(`${host.url}/metrics`)).text());
  for (const child of workers) child.kill('SIGKILL');
  fleet.go(0);
  await fleet.finished();
  await fleet.stop();

  const { times = [], snapshots = [] } = fleet.recordings()[0] ?? {};
  const adapters = snapshots.map(({ tensors }, at) => ({
    tensors,
    seconds: ((times[(RECORDED[at] ?? 0) - 1] ?? Number.NaN) - started) / 1000,
  }));
  const chosen = Array.from(
    { length: POINTS },
    (_, at) => adapters.findLast((one) => one.seconds <= (seconds * (at + 1)) / POINTS) ?? [],
  );
  const curve = [...new Set(chosen.flat())].map((one) => ({ seconds: one.seconds, loss: task.lossOf(one.tensors) }));
  const gone = lenders.filter(({ peerId }) => status.workers?.dropped.includes(peerIdSuffix(peerId)));
  const cheating = gone.filter(({ cheat }) => cheat !== undefined).length;
  return {
    curve,
    used,
    counts: { ...counts, updates: times.length },
    dropped: { honest: gone.length - cheating, cheating },
    certifiedAge: status.certified?.age,
  };
}

function startPeer(config: PeerConfig): ChildProcess {
  const child = fork(join(import.meta.dirname, 'peer.ts'), {
    env: { ...process.env, ...LIKE_IMAGE },
    serialization: 'advanced',
  });
  child.send(config);
  return child;
}

/** Returns a function that gives the CPU time of a host's thread for replays from now on, in milliseconds. */
function replayTimeOf(pid: number | undefined): () => number {
  const read = (thread: string, file: string): string => readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'utf8');
  const threads = readdirSync(`/proc/${pid}/task`).filter((thread) => read(thread, 'comm') === 'tasks\n');
  const total = (): number =>
    threads.reduce((ms, thread) => ms + Number.parseInt(read(thread, 'schedstat'), 10) / 1e6, 0);
  const first = total();
  return () => total() - first;
}

function countsOf(metrics: string): Record<string, number> {
  const of = (name: string): ReturnType<typeof samplesOf> => samplesOf(metrics, `murmuration_worker_${name}_total`);
  const labelled = ['tasks', 'rounds', 'replays']
    .flatMap(of)
    .map(({ labels, value }) => [labels.outcome ?? labels.verdict, value]);
  return {
    ...Object.fromEntries(labelled),
    rows: sum(of('rows')),
    waitSeconds: sum(of('wait_seconds')),
    bytes: sum(of('bytes')),
  };
}
