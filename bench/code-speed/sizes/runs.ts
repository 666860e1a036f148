/** Times the rounds of the app, on Flower, on NVFlare, with Gloo, or on validators in processes of their own. Needs Linux. */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { nvflarePython, torchPython } from '../../../test/code/python.ts';
import { freePort } from '../../../test/free-port.ts';
import type { Fleet, RunningValidator } from '../../learning/processes/fleet.ts';
import { slowRelay } from '../../models/slow-link.ts';
import { samplesOf, sum } from '../../operator/parse-metrics.ts';
import type { CodeSpec } from '../../skewed/code-model.ts';
import type { Nodes } from '../../skewed/nodes.ts';
import { afterTraining } from '../command.ts';
import { type Config, configOf, linesOf, type Setting, temporaryFolder, withFleet } from '../setting.ts';
import { accountOf, accountTable } from './account.ts';

const LOOK_MS = 50;
const MAX_LOG_BYTES = 64 * 1024 * 1024;
/** The first round opens connections, and is not timed. */
const FIRST_TIMED = 2;

/** The functions of nodes.py. */
export interface SizeCalls {
  with_flower(nodes: number, config: Config, port: number, dialedPort: number): null;
  with_secagg(nodes: number, config: Config): null;
}

/** What the app notes when a round begins. */
interface Begun {
  readonly time: number;
  readonly cpu: number;
  /** One weight of each tensor. */
  readonly sample: readonly number[];
}

export interface Timed {
  readonly seconds: number;
  /** For each round. */
  readonly samples: readonly (readonly number[])[];
}

/** The means of the members, for one round. Times are CPU seconds. */
export interface Costs {
  readonly code: number;
  readonly validator: number;
  /** Of weights and of chunks. */
  readonly sentBytes: number;
}

const roundsOf = (folder: string, node = 0): Promise<readonly Begun[]> =>
  linesOf<Begun>(join(folder, `node-${node}.jsonl`)).catch(() => []);

/** From the start of the first timed round to that of the last one. */
const perRound = (begun: readonly Begun[], rounds: number, of: 'time' | 'cpu'): number =>
  ((begun[rounds - 1]?.[of] ?? Number.NaN) - (begun[FIRST_TIMED - 1]?.[of] ?? Number.NaN)) / (rounds - FIRST_TIMED);

async function timedIn(folder: string, rounds: number): Promise<Timed> {
  const begun = await roundsOf(folder);
  return { seconds: perRound(begun, rounds, 'time'), samples: begun.map(({ sample }) => sample) };
}

export async function timeFlower(nodes: Nodes<SizeCalls>, setting: Setting): Promise<Timed> {
  await using folder = await temporaryFolder();
  const port = await freePort();
  using relay = setting.link && (await slowRelay(port, setting.link, true));
  const config = { ...configOf(setting), log: folder.path };
  await nodes.call('with_flower', setting.members, config, port, relay?.port ?? port);
  return await timedIn(folder.path, setting.rounds);
}

export async function timeSecAgg(nodes: Nodes<SizeCalls>, setting: Setting): Promise<Timed> {
  await using folder = await temporaryFolder();
  await nodes.call('with_secagg', setting.members, { ...configOf(setting), log: folder.path });
  return await timedIn(folder.path, setting.rounds);
}

/** The largest difference of the sampled weights, in the rounds of `theirs`. @throws if that has none */
export function differenceOf(ours: Timed, theirs: Timed): number {
  const errors = theirs.samples.flatMap((sample, round) =>
    sample.map((weight, at) => Math.abs(weight - (ours.samples[round]?.[at] ?? Number.NaN))),
  );
  if (errors.length === 0) throw new Error('No round was noted.');
  return Math.max(...errors);
}

export async function timeFlare({ members, config, rounds, seed }: Setting): Promise<Timed> {
  await using folder = await temporaryFolder();
  const given = [join(import.meta.dirname, 'flare_job.py'), members, config.tensors, rounds, seed, folder.path];
  const env = { ...process.env, PYTHONPATH: join(import.meta.dirname, 'app'), PYTHONDONTWRITEBYTECODE: '1' };
  await promisify(execFile)(await nvflarePython(), given.map(String), { env, maxBuffer: MAX_LOG_BYTES });
  return await timedIn(folder.path, rounds);
}

export async function timeGloo(members: number, tensors: number): Promise<number> {
  const given = [join(import.meta.dirname, 'gloo.py'), String(members), String(tensors)];
  return Number.parseFloat((await promisify(execFile)(await torchPython(), given)).stdout);
}

export const timeCommand = (setting: Setting): Promise<Timed> =>
  afterTraining(join(import.meta.dirname, 'app'), setting, [], (folder) => timedIn(folder, setting.rounds));

export interface TimedFleet extends Timed {
  readonly costs: Costs;
  /** The most memory that a validator has had. */
  readonly peakBytes: number;
  /** The table of account.ts, if it was asked for. */
  readonly account: string | undefined;
}

export function timeFleet(
  nodes: Nodes<SizeCalls>,
  setting: Setting,
  spec: CodeSpec,
  hasAccount: boolean,
): Promise<TimedFleet> {
  const { rounds, members } = setting;
  return withFleet(nodes, setting, spec, async (fleet, folder, signal) => {
    const countersAt = async (round: number): Promise<Counters> => {
      while ((await roundsOf(folder)).length < round) await sleep(LOOK_MS, undefined, { signal });
      return countersOf(fleet);
    };
    const [first, timed] = [await countersAt(FIRST_TIMED), countersAt(rounds)];
    const pids = fleet.validators.flatMap(({ process }) => process.pid ?? []);
    const turns = members * (rounds - FIRST_TIMED);
    const account = hasAccount ? accountTable(await accountOf(folder, pids, timed), turns) : undefined;
    const last = await timed;
    const each = (name: keyof Counters): number => (last[name] - first[name]) / turns;
    const costs = {
      code: perRound(await roundsOf(folder), rounds, 'cpu'),
      validator: each('process'),
      sentBytes: each('sent'),
    };
    const peakBytes = Math.max(...(await Promise.all(fleet.validators.map(peakOf))));
    return { ...(await timedIn(folder, rounds)), costs, peakBytes, account };
  });
}

type Counters = Readonly<Record<'process' | 'sent', number>>;

/** The sums of all validators. */
async function countersOf({ validators }: Fleet): Promise<Counters> {
  const texts = await Promise.all(validators.map(async ({ url }) => (await fetch(`${url}/metrics`)).text()));
  const all = (name: string) => texts.flatMap((text) => samplesOf(text, name));
  const weights = all('murmuration_exchange_bytes_total').filter(({ labels }) => labels.direction === 'out');
  const chunks = all('murmuration_swarm_bytes_total').filter(({ labels }) => labels.kind === 'sent');
  return {
    process: sum(all('process_cpu_seconds_total')),
    sent: sum([...weights, ...chunks]),
  };
}

async function peakOf({ process }: RunningValidator): Promise<number> {
  return 1024 * Number(/VmHWM:\s+(\d+)/.exec(await readFile(`/proc/${process.pid}/status`, 'utf8'))?.[1]);
}
