/** Runs the app once, on Flower or on validators in processes of their own. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../test/free-port.ts';
import { Fleet } from '../learning/processes/fleet.ts';
import { type Link, slowRelay } from '../models/slow-link.ts';
import { samplesOf, sum } from '../operator/parse-metrics.ts';
import { type CodeSpec, codeModel, podUrlOf, tensorsOfVersion } from '../skewed/code-model.ts';
import type { Nodes } from '../skewed/nodes.ts';
import type { Span } from './where-time-goes.ts';

const DELAYED_VALIDATOR = join(import.meta.dirname, '../pipeline/delayed-validator.ts');
const LIMIT_MS = 600_000;
/** Times come from the logs, so looking rarely distorts nothing. */
const LOOK_MS = 1_000;
const CERTIFIED = 'a version is certified';

type Config = Readonly<Record<string, string>>;

export interface FlowerRound {
  readonly loss: number;
  /** From the start of the first round until this one was averaged. */
  readonly seconds: number;
  /** The same without Flower's evaluations and their transfers. */
  readonly trainingSeconds: number;
}

/** The functions of nodes.py. */
export interface SpeedCalls {
  with_flower(nodes: number, config: Config, port: number, dialedPort: number): readonly FlowerRound[];
  computed_losses(nodes: number, config: Config, answering: number): readonly number[];
  true_loss(table: string, tokens: number, seed: number): number;
}

export interface Setting {
  readonly members: number;
  readonly seed: number;
  readonly rounds: number;
  /** Overrides the app's run config. */
  readonly config: Config;
  readonly link?: Link | undefined;
}

export interface Version {
  readonly age: number;
  readonly loss: number;
  /** From the start of the first round until the first validator had its certificate. */
  readonly seconds: number;
}

export interface FleetResult {
  readonly versions: readonly Version[];
  /** What the code of each member has done, on the clock of the versions. */
  readonly spans: readonly (readonly Span[])[];
  /** Of the first validator: the CPU time of judging and merging, and the bytes of weights that it has sent in rounds. */
  readonly mergeSeconds: number;
  readonly sentBytes: number;
}

export const configOf = ({ seed, rounds, config }: Setting): Config => ({
  ...config,
  seed: String(seed),
  'num-server-rounds': String(rounds),
});

export async function trainOnFlower(nodes: Nodes<SpeedCalls>, setting: Setting): Promise<readonly FlowerRound[]> {
  await using folder = await temporaryFolder();
  const port = await freePort();
  using relay = setting.link && (await slowRelay(port, setting.link));
  const config = { ...configOf(setting), log: folder.path };
  return await nodes.call('with_flower', setting.members, config, port, relay?.port ?? port);
}

/** Ends with the first version that meets the target, or with the last one. */
export async function trainOnFleet(
  nodes: Nodes<SpeedCalls>,
  setting: Setting,
  target: number,
  spec: CodeSpec,
): Promise<FleetResult> {
  const { members, seed, rounds, link } = setting;
  await using temporary = await temporaryFolder();
  const folder = temporary.path;
  const code = { ...spec.code, config: { ...configOf(setting), log: folder } };
  const { model, tokenFile } = await codeModel('bigrams', seed, folder, { ...spec, code });
  const ports: number[] = [];
  while (ports.length < members) ports.push(await freePort());
  const signal = AbortSignal.timeout(LIMIT_MS);
  const listen = (at: number): string => `/ip4/127.0.0.1/tcp/${ports[at]}`;
  const script = () => link && ([DELAYED_VALIDATOR, String(link.delayMs), String(link.megabits)] as const);
  const prepare = async (starting: Fleet): Promise<void> => {
    const all = starting.validators.map(({ member }) => member);
    await starting.amend(model, [{ model: model.uid, index: 0, of: 1, holders: all.map(({ peerId }) => peerId) }]);
    await nodes.call('start_pods', all.map(podUrlOf), tokenFile);
    await starting.finished();
  };
  try {
    await using fleet = await Fleet.start(
      { validators: members, model, folder, mounts: folder, signal, listen, script },
      prepare,
    );
    if (link !== undefined) for (const { process } of fleet.validators) process.kill('SIGUSR2');
    fleet.go();
    const isOver = ({ age, loss }: Certified): boolean => loss <= target || age >= rounds;
    const certified: Certified[] = [];
    while (!certified.some(isOver)) {
      await sleep(LOOK_MS, undefined, { signal });
      certified.push(...(await newVersions(nodes, fleet, seed, certified.at(-1)?.age ?? 0)));
    }
    return await resultOf(fleet, folder, certified);
  } finally {
    await nodes.call('stop_pods');
  }
}

/** `time` is in unix seconds. */
type Certified = Omit<Version, 'seconds'> & { readonly time: number };

/** The versions above an age that the logs of the validators name, oldest first. It stops at one that cannot be downloaded yet. */
async function newVersions(nodes: Nodes<SpeedCalls>, fleet: Fleet, seed: number, above: number): Promise<Certified[]> {
  type Line = { readonly msg?: string; readonly age: number; readonly version: string; readonly time: number };
  const logs = await Promise.all(fleet.validators.map(({ folder }) => linesOf<Line>(join(folder, 'stderr.log'))));
  const lines = logs.flat().filter(({ msg, age }) => msg === CERTIFIED && age > above);
  const found: Certified[] = [];
  for (const { age, version, time } of lines.sort((a, b) => a.age - b.age || a.time - b.time)) {
    if (found.at(-1)?.age === age) continue;
    const downloaded = await tensorsOfVersion(fleet.validators[0]?.blocksUrl, version).catch(() => undefined);
    const [{ data, shape } = { data: undefined, shape: [] }] = downloaded?.tensors ?? [];
    if (data === undefined) break;
    const table = Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString('base64');
    found.push({ age, time: time / 1000, loss: await nodes.call('true_loss', table, shape[0] ?? 0, seed) });
  }
  return found;
}

async function resultOf(fleet: Fleet, folder: string, certified: readonly Certified[]): Promise<FleetResult> {
  const metrics = await (await fetch(`${fleet.validators[0]?.url}/metrics`)).text();
  const spans = await Promise.all(fleet.validators.map((_, at) => linesOf<Span>(join(folder, `node-${at}.jsonl`))));
  const start = Math.min(...spans.flat().flatMap(({ work, began }) => (work === 'train' ? began : [])));
  const operations = samplesOf(metrics, 'murmuration_learner_cpu_seconds_total');
  const exchanged = samplesOf(metrics, 'murmuration_exchange_bytes_total');
  return {
    versions: certified.map(({ age, loss, time }) => ({ age, loss, seconds: time - start })),
    spans: spans.map((own) => own.map((span) => ({ ...span, began: span.began - start, ended: span.ended - start }))),
    mergeSeconds: sum(operations.filter(({ labels }) => labels.operation?.startsWith('merge'))),
    sentBytes: sum(exchanged.filter(({ labels }) => labels.direction === 'out')),
  };
}

/** The complete lines of JSON in a file that is being written. */
async function linesOf<Line>(file: string): Promise<readonly Line[]> {
  const lines = (await readFile(file, 'utf8')).split('\n').slice(0, -1);
  return lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line) as Line);
}

async function temporaryFolder(): Promise<AsyncDisposable & { readonly path: string }> {
  const path = await mkdtemp(join(tmpdir(), 'code-speed-'));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
}
