import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { generateIdentity } from '../../../src/network/membership/index.ts';
import { peerIdSuffix } from '../../../src/network/overlay/index.ts';
import { workersAddress } from '../../../src/validator/workers/port.ts';
import { freePort } from '../../../test/free-port.ts';
import type { Fleet, RunningValidator } from '../../learning/processes/fleet.ts';
import { monotonicMs } from '../../learning/processes/messages.ts';
import { LIKE_IMAGE } from '../../learning/processes/process.ts';
import { uidOf } from '../../learning/processes/runs.ts';
import type { Context } from '../../models/context.ts';
import { CpuQuota } from '../../models/cpu-quota.ts';
import type { LanguageTask } from '../../models/language-task.ts';
import type { LossPoint } from '../../models/loss-curve.ts';
import { modelOf, reported, startFleet } from '../../models/stage.ts';
import { samplesOf, sum } from '../../operator/parse-metrics.ts';
import { type HostCpu, threadTimeOf, watchCpu } from './host-cpu.ts';
import type { PeerConfig } from './peer.ts';

const SETUP_SECONDS = 300;
/** The adapter is recorded after numbers of updates that grow by this factor, and evaluated at this many times. */
const RECORDED = [...new Set(Array.from({ length: 400 }, (_, at) => Math.round(1.025 ** at)))];
const POINTS = 16;
const SAMPLE_MS = 50;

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
  readonly cpu: HostCpu;
  readonly dropped: { readonly honest: number; readonly cheating: number };
  readonly counts: Readonly<Record<string, number>>;
  readonly certifiedAge: number | undefined;
}

type Options = Scenario & {
  readonly context: Context;
  readonly task: LanguageTask;
  readonly learning: object;
  readonly seed: number;
  readonly seconds: number;
  readonly share: number;
};

interface Trained {
  readonly used: Run['used'];
  /** The seconds of the run at a time of the monotonic clock. */
  readonly secondsAt: (ms: number) => number;
}

/** Trains one validator with workers. The time begins when all have loaded the model, and includes their probation. */
export async function run(options: Options): Promise<Run> {
  const { context, task, speeds, seconds, isSlow = false } = options;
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
  const cpuSince = await watchCpu(host);
  const { used, secondsAt } = await (speeds.length === 0 ? trainAlone(fleet, options) : train(fleet, workers, options));
  const cpu = await cpuSince();
  const status = await reported(fleet, signal, ([first]) => first);
  const counts = countsOf(await (await fetch(`${host.url}/metrics`)).text());
  for (const child of workers) child.kill('SIGKILL');
  fleet.go(0);
  await fleet.finished();
  await fleet.stop();

  const { times = [], snapshots = [] } = fleet.recordings()[0] ?? {};
  const adapters = snapshots.map(({ tensors }, at) => ({
    tensors,
    seconds: secondsAt(times[(RECORDED[at] ?? 0) - 1] ?? Number.NaN),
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
    cpu,
    counts: { ...counts, updates: times.length },
    dropped: { honest: gone.length - cheating, cheating },
    certifiedAge: status.certified?.age,
  };
}

async function train(fleet: Fleet, workers: readonly ChildProcess[], options: Options): Promise<Trained> {
  const { speeds, seconds, share } = options;
  const [host] = fleet.validators as [RunningValidator];
  using stack = new DisposableStack();
  const [started, replayMs] = [monotonicMs(), fromNow(threadTimeOf(host.process.pid, 'tasks'))];
  // Replays have one more share, of which training gets nothing.
  const ofHost = stack.use(
    new CpuQuota([host.process], share, () => Math.min(replayMs(), share * (monotonicMs() - started))),
  );
  const quotas = workers.map((child, at) => stack.use(new CpuQuota([child], share * (speeds[at] ?? 1))));
  fleet.go();
  await sleep(1000 * seconds);
  return {
    secondsAt: (ms) => (ms - started) / 1000,
    used: {
      host: ofHost.usedShare / share,
      replays: replayMs() / (1000 * seconds * share),
      workers: quotas.reduce((total, { usedShare }) => total + usedShare / share / quotas.length, 0),
    },
  };
}

/** A single validator waits for nobody, and would use all of a quota. So it runs without one, and its CPU time is divided by its share. */
async function trainAlone(fleet: Fleet, { seconds, share }: Options): Promise<Trained> {
  const cpuMs = fromNow(threadTimeOf(fleet.validators[0]?.process.pid));
  const samples: { readonly at: number; readonly seconds: number }[] = [];
  fleet.go();
  while ((samples.at(-1)?.seconds ?? 0) < seconds) {
    await sleep(SAMPLE_MS);
    samples.push({ at: monotonicMs(), seconds: cpuMs() / 1000 / share });
  }
  return {
    secondsAt: (ms) => samples.find(({ at }) => at >= ms)?.seconds ?? Number.POSITIVE_INFINITY,
    used: { host: 1, replays: 0, workers: 0 },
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

function fromNow(total: () => number): () => number {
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
