/** Runs the app once, on Flower or on validators in processes of their own. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../test/free-port.ts';
import type { Fleet } from '../learning/processes/fleet.ts';
import { slowRelay } from '../models/slow-link.ts';
import { samplesOf, sum } from '../operator/parse-metrics.ts';
import { type CodeSpec, tensorsOfVersion } from '../skewed/code-model.ts';
import type { Nodes } from '../skewed/nodes.ts';
import { afterTraining, MODEL } from './command.ts';
import { type Config, configOf, linesOf, type Setting, temporaryFolder, withFleet } from './setting.ts';
import type { Span } from './where-time-goes.ts';

/** Times come from the logs, so looking rarely distorts nothing. */
const LOOK_MS = 1_000;
const CERTIFIED = 'a version is certified';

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
  /** Of the first validator: the bytes of weights that it has sent in rounds. */
  readonly sentBytes?: number;
}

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
  const { seed, rounds } = setting;
  return withFleet(nodes, setting, spec, async (fleet, folder, signal) => {
    const isOver = ({ age, loss }: Certified): boolean => loss <= target || age >= rounds;
    const certified: Certified[] = [];
    while (!certified.some(isOver)) {
      await sleep(LOOK_MS, undefined, { signal });
      certified.push(...(await newVersions(nodes, fleet, seed, certified.at(-1)?.age ?? 0)));
    }
    const metrics = await (await fetch(`${fleet.validators[0]?.url}/metrics`)).text();
    const sent = samplesOf(metrics, 'murmuration_exchange_bytes_total').filter(
      ({ labels }) => labels.direction === 'out',
    );
    return { ...(await resultOf(setting.members, folder, certified)), sentBytes: sum(sent) };
  });
}

/** Has the last versions, which are kept by default. Their times are exact to half a second. */
export function trainByCommand(
  nodes: Nodes<SpeedCalls>,
  setting: Setting,
  flags: readonly string[],
): Promise<FleetResult> {
  return afterTraining(join(import.meta.dirname, 'app'), setting, flags, async (folder, murmur) => {
    type Listed = { readonly versions: readonly { cid: string; age: number; certifiedAt: string }[] };
    const { versions }: Listed = JSON.parse(await murmur('versions', MODEL, '-o', 'json'));
    const certified: Certified[] = [];
    for (const { cid, age, certifiedAt } of versions.toSorted((a, b) => a.age - b.age)) {
      await murmur('pull', MODEL, '--version', cid, '--out', cid);
      const file = await readFile(join(folder, cid, 'model.safetensors'));
      const table = file.subarray(8 + file.readUInt32LE());
      const loss = await nodes.call('true_loss', table.toString('base64'), Math.sqrt(table.length / 4), setting.seed);
      certified.push({ age, loss, time: Date.parse(certifiedAt) / 1000 + 0.5 });
    }
    return resultOf(setting.members, folder, certified);
  });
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

async function resultOf(members: number, folder: string, certified: readonly Certified[]): Promise<FleetResult> {
  const spans = await Promise.all(
    Array.from({ length: members }, (_, at) => linesOf<Span>(join(folder, `node-${at}.jsonl`))),
  );
  const start = Math.min(...spans.flat().flatMap(({ work, began }) => (work === 'train' ? began : [])));
  return {
    versions: certified.map(({ age, loss, time }) => ({ age, loss, seconds: time - start })),
    spans: spans.map((own) => own.map((span) => ({ ...span, began: span.began - start, ended: span.ended - start }))),
  };
}
