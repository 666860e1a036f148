import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type BaseVersion, ModelSpec, type PretrainedPin } from '../../src/api/index.ts';
import type { CharterModel, Placement } from '../../src/network/membership/index.ts';
import type { WorkersReport } from '../../src/network/overlay/index.ts';
import { Fleet, type FleetOptions, type RunningValidator } from '../learning/processes/fleet.ts';
import { uidOf } from '../learning/processes/runs.ts';
import type { Context } from './context.ts';

export const NAME = 'bench';
/** `architecture.pretrained` for the folder that `startFleet` mounts. */
export const MOUNTED = { claim: { claimName: 'base' } } as const;
const POLL_MS = 200;

/** What a validator's status says of the model. */
export interface ModelStatus {
  readonly age?: number;
  readonly pretrained?: {
    readonly pin?: PretrainedPin;
    readonly base?: BaseVersion;
    readonly download?: { readonly from: string; readonly bytes: number; readonly of: number };
  };
  readonly problem?: { readonly reason: string; readonly message: string };
  readonly workers?: WorkersReport;
  readonly serves?: string;
  readonly stages?: readonly { readonly sessions: number }[];
  readonly certified?: { readonly age: number };
}

export const modelOf = (spec: object): CharterModel => ({
  uid: uidOf(1),
  name: NAME,
  generation: 1,
  probeSeed: 7,
  spec: ModelSpec.parse({ network: 'bench', ...spec }),
});

export interface StageOptions extends Omit<FleetOptions, 'folder' | 'mounts'> {
  /** Folders by the name of their claim. */
  readonly claims: Readonly<Record<string, string>>;
  /** The holders of its shards. Default: none. */
  readonly place?: (fleet: Fleet, base: BaseVersion) => readonly Placement[];
}

/** Starts validators, and does what the operator does. Resolves when they have the base and, if there are data, are ready to train. */
export function startFleet(context: Pick<Context, 'folder'>, options: StageOptions): Promise<Fleet> {
  const { model, signal } = options;
  return Fleet.start(fleetOptions(context, options), async (fleet) => {
    const pin = await reportedByAll(fleet, signal, ({ pretrained }) => pretrained?.pin);
    await fleet.amend({ ...model, pin });
    const base = await reportedByAll(fleet, signal, ({ pretrained }) => pretrained?.base);
    await fleet.amend({ ...model, pin, base }, options.place?.(fleet, base));
    if (model.spec.data !== undefined) await fleet.finished();
  });
}

export function fleetOptions(context: Pick<Context, 'folder'>, { claims, ...options }: StageOptions): FleetOptions {
  const folder = context.folder();
  const mounts = join(folder, 'mounts');
  mkdirSync(join(mounts, 'claim'), { recursive: true });
  for (const [name, target] of Object.entries(claims)) symlinkSync(target, join(mounts, 'claim', name));
  return { ...options, folder, mounts, isLikeImage: true };
}

export async function statusOf({ url }: RunningValidator, signal: AbortSignal): Promise<ModelStatus> {
  const { models } = (await (await fetch(`${url}/status`, { signal })).json()) as { models: ModelStatus[] };
  return models[0] ?? {};
}

/** Waits until `pick` finds something in the statuses of the validators. */
export async function reported<T>(
  fleet: Fleet,
  signal: AbortSignal,
  pick: (statuses: readonly ModelStatus[]) => T | undefined,
): Promise<T> {
  for (let statuses: readonly ModelStatus[] = []; ; await sleep(POLL_MS)) {
    if (signal.aborted) {
      const problems = statuses.flatMap(({ problem }) => problem?.message ?? []);
      throw new Error(`The time is up while waiting for ${pick}. ${problems.join(' ')}`);
    }
    statuses = await Promise.all(fleet.validators.map((one) => statusOf(one, signal)));
    const found = pick(statuses);
    if (found !== undefined) return found;
  }
}

export const reportedByAll = <T>(
  fleet: Fleet,
  signal: AbortSignal,
  pick: (status: ModelStatus) => T | undefined,
): Promise<T> =>
  reported(fleet, signal, (statuses) => {
    const found = statuses.map(pick);
    return found.includes(undefined) ? undefined : found[0];
  });

/** Posts JSON, and tries again while the model is not loaded. */
export async function post<Answer>(url: string, body: object, signal: AbortSignal): Promise<Answer> {
  for (; ; await sleep(POLL_MS, undefined, { signal })) {
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(body), signal });
    const text = await response.text();
    if (response.ok) return JSON.parse(text) as Answer;
    if (response.status !== 503) throw new Error(`${url} answered ${response.status}: ${text}`);
  }
}

/** A greedy completion of 16 tokens. */
export async function complete({ url }: RunningValidator, signal: AbortSignal): Promise<string> {
  const body = { model: NAME, prompt: 'The capital of France is', max_tokens: 16, temperature: 0 };
  const { choices } = await post<{ choices: { text: string }[] }>(`${url}/v1/completions`, body, signal);
  return choices[0]?.text ?? '';
}

/** The peak resident memory in bytes, with mapped files. */
export function peakRssOf({ process }: { readonly process: { readonly pid?: number | undefined } }): number {
  return 1024 * Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${process.pid}/status`, 'utf8'))?.[1]);
}
