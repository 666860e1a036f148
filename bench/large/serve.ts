import { Model, ModelShard } from '../../src/operator/kinds.ts';
import { median, type Row, row } from '../figures.ts';
import { measure } from '../generation/workloads.ts';
import { NAME, post } from '../models/stage.ts';
import type { Hub } from './hub.ts';
import type { LimitedFleet } from './limited-fleet.ts';

const TOKENS = 32;
const RUNS = 3;

export interface Serving {
  readonly quantize: 'int8' | 'int4';
  /** Copies of each stage of a pipeline. Default: no pipeline. */
  readonly copies?: number;
  /** Default: as the operator plans them. */
  readonly stages?: number;
}

/** Applies a Model, and measures the way from the hub to its first answer. */
export async function firstAnswer(
  fleet: LimitedFleet,
  hub: Hub,
  { quantize, copies, stages }: Serving,
  signal: AbortSignal,
): Promise<Row<string>[]> {
  const [start, sent] = [performance.now(), hub.sentBytes()];
  await fleet.serve({
    task: 'generation',
    architecture: { pretrained: { hub: 'bench/llama', endpoint: hub.url, quantize } },
    shards: { replicas: copies ?? 1 },
    ...(copies === undefined ? {} : { pipeline: { stages: stages ?? 'auto' } }),
  });
  await complete(await fleet.urlOf(0), signal);
  const estimate = (await fleet.home.find(Model, NAME))?.status?.pretrained?.estimate;
  return [
    row('first answer', secondsSince(start), 's', ''),
    row('estimated memory', (estimate?.memoryBytes ?? Number.NaN) / 1e9, 'GB', ''),
    row('estimated disk', (estimate?.diskBytes ?? Number.NaN) / 1e9, 'GB', ''),
    row('sent by the hub', (hub.sentBytes() - sent) / 1e9, 'GB', ''),
    ...(copies === undefined ? [] : [row('stages', (await shardsOf(fleet)).length, '', '')]),
  ];
}

/** Tokens per second for one client, including a short prompt. The servers take turns. */
export async function speedsOf(urls: readonly string[], signal: AbortSignal): Promise<number[]> {
  const servers = urls.map((url) => ({ url, speeds: [] as number[] }));
  for (let run = 1; run <= RUNS; run++)
    for (const { url, speeds } of servers) {
      const { total } = await measure(url, { prompts: [`${run}. Once upon a time`], tokens: TOKENS }, signal);
      speeds.push((1000 * TOKENS) / total);
    }
  return servers.map(({ speeds }) => median(speeds));
}

/** Asks again and again, from the loss of a volume until all stages have their copies again. */
export async function lostVolume(fleet: LimitedFleet, copies: number, signal: AbortSignal): Promise<Row<string>[]> {
  const isWhole = async (): Promise<boolean> =>
    (await shardsOf(fleet)).every(({ status }) => (status?.availableReplicas ?? 0) >= copies);
  await fleet.until(isWhole);
  const [shard] = await shardsOf(fleet);
  const victim = Number(shard?.status?.holders?.[0]?.node.slice(NAME.length + 1));
  const url = await fleet.urlOf(victim === 0 ? 1 : 0);
  const expected = await complete(url, signal);
  const start = performance.now();
  fleet.loseVolume(victim);
  let [asked, failed, isRepaired] = [0, 0, false];
  const repair = async (): Promise<void> => {
    // A small shard can be back before a status has shown its loss.
    await fleet.until(async () => !(await isWhole()) || fleet.diskBytesOf(victim) >= Number(shard?.status?.bytes));
    await fleet.until(isWhole);
    isRepaired = true;
  };
  const ask = async (): Promise<boolean> => {
    const response = await fetch(`${url}/v1/completions`, { method: 'POST', body: JSON.stringify(greedy()), signal });
    asked += 1;
    if (textOf((await response.json()) as Completion) !== expected) failed += 1;
    return isRepaired;
  };
  await Promise.all([repair(), fleet.until(ask)]);
  return [row('failed or changed answers', failed, '', `of ${asked}`), row('repair', secondsSince(start), 's', '')];
}

interface Completion {
  readonly choices?: readonly { readonly text: string }[];
}

/** Quantized logits depend on how the prompt is cut, so no prefix is reused. */
const greedy = (): object => ({
  model: NAME,
  prompt: 'Once upon',
  max_tokens: 4,
  temperature: 0,
  cache_salt: crypto.randomUUID(),
});
const textOf = ({ choices }: Completion): string | undefined => choices?.[0]?.text;
const complete = async (url: string, signal: AbortSignal): Promise<string | undefined> =>
  textOf(await post(`${url}/v1/completions`, greedy(), signal));
const secondsSince = (start: number): number => (performance.now() - start) / 1000;
const shardsOf = async ({ home }: LimitedFleet): Promise<readonly ModelShard[]> =>
  (await home.client.list(ModelShard, { namespace: 'default' })).items;
