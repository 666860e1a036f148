/** The validators that serve a model. Pretrained models may have to be loaded first, and compute for long. */

import type { z } from 'zod';
import type { Model } from '../../api/index.ts';
import { isServed } from '../../api/index.ts';
import { API_KEY_ADVICE, apiKeyOf } from '../cluster/api-key.ts';
import { chooseModel, chooseValidators, runningIn } from '../cluster/choose.ts';
import type { Connection } from '../cluster/connection.ts';
import type { ClusterOptions } from '../cluster/find-kubeconfig.ts';
import { listFleets } from '../cluster/list.ts';
import { checkNotLost } from '../cluster/lost-version.ts';
import { type MappingChoice, type OwnMapping, ownMappingOf } from '../cluster/own-mapping.ts';
import { listAwake } from '../cluster/wake.ts';
import { CommandError, failed, usageError, withSource } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { fetchJson, type Pod, type Refused, type Result } from '../pod/exchange.ts';
import { type CodeFlags, checkCodeFlags } from './code/flags.ts';
import { checkVersionFlag, LOAD_TIMEOUT_MS, modelId, modelPath, pretrainedMetadata } from './describe.ts';
import { awaitRestart, type NextPods, podsToAsk } from './restart.ts';

/** How long a validator may send nothing. */
export const INFERENCE_TIMEOUT_MS = 5 * 60_000;
const RETRY_MS = 1000;
const MAX_BUSY_MS = 3 * 60_000;

/** Asks again while the validator is busy or loads the model. */
export async function whenFree<T extends object>(
  ask: () => Promise<T>,
  { now, wait, signal }: Pick<ClientIo, 'now' | 'wait' | 'signal'>,
): Promise<T> {
  for (const startedAt = now(); ; ) {
    const reply = await ask();
    const { status, refusal = '' }: Partial<Refused> = reply;
    // Validators also answer with 503 for faults that do not pass, and only their message tells these apart.
    const isBusy = status === 429 || (status === 503 && refusal.includes('is being loaded'));
    if (!isBusy || now() - startedAt >= MAX_BUSY_MS) return reply;
    await wait(RETRY_MS, signal);
  }
}

type Verb = 'embed' | 'chat' | 'predict' | 'evaluate';

/** Refuses a model that this command cannot ask. @throws CommandError */
export function checkCommand(model: Model, command: Verb): void {
  const [{ name }, { spec }] = [model.metadata, model];
  if (spec.code !== undefined && command !== 'predict')
    throw usageError(
      `murmur ${command} cannot use model ${name}: a Model with its own code answers only murmur predict.`,
      `Use murmur predict ${name}, or download its weights and load them in your code: murmur pull ${name}`,
    );
  if (!isServed(model))
    throw usageError(
      `murmur ${command} cannot use model ${name}: it answers no requests, since its script gives no predict function.`,
      `Give predict= to join, serve or the callback, and train again. Or download its weights: murmur pull ${name}`,
    );
  if (spec.code !== undefined) return;
  const { task = 'classification' } = spec;
  const right = task === 'embedding' ? 'embed' : task === 'generation' ? 'chat' : 'predict';
  if (right === (command === 'evaluate' ? 'predict' : command)) return;
  if (command === 'evaluate' && task === 'generation')
    throw usageError(
      `murmur evaluate cannot use model ${name}: it is a language model, and predicts no labels.`,
      `See the perplexity of its versions on held-out rows: murmur versions ${name}`,
    );
  throw usageError(`murmur ${command} cannot use model ${name}: its task is ${task}.`, `Use: murmur ${right} ${name}`);
}

/** The model to ask. */
export interface InferenceOptions extends ClusterOptions, MappingChoice {
  readonly model: string;
  /** The number or CID of a stored version, or `base`. */
  readonly version?: string;
  readonly apiKeyFile?: string;
}

/** A Model, its owner's mapping, the pods to ask in this order, and its API key. @throws CommandError */
export async function findServed(
  command: Verb,
  options: InferenceOptions & CodeFlags,
  connection: Connection,
  io: ClientIo,
): Promise<
  { readonly model: Model; readonly own: OwnMapping | undefined } & Pick<ServersOptions, 'pods' | 'apiKey' | 'nextPods'>
> {
  const listed = await listFleets(connection.client, connection.namespace, io.signal);
  const model = chooseModel(listed, options.model, connection);
  checkCommand(model, command);
  checkCodeFlags(model, options);
  const isMapped = model.spec.code === undefined && (command === 'predict' || command === 'evaluate');
  const own = isMapped ? ownMappingOf(model, listed.nodes, options) : undefined;
  const isOtherVersion = 'version' in options && options.version !== undefined;
  // Another version, or the base of an adapter, may still be there.
  if (!isOtherVersion) checkNotLost(model, 'Serving');
  // Servers give no receipts, and need not have an earlier version.
  const wanted = isOtherVersion || ('verify' in options && options.verify === true) ? 'all' : 'serving';
  const awake = await listAwake(connection, { listed, model, wanted }, io);
  // A volume that was lost during sleep is noticed only now.
  if (!isOtherVersion) checkNotLost(chooseModel(awake, options.model, connection), 'Serving');
  let seen = awake;
  const nextPods = async (): Promise<readonly string[] | undefined> => {
    const next = await awaitRestart(connection, options.model, seen, io);
    seen = next ?? seen;
    return next && chooseValidators(next, options.model, connection);
  };
  const started = runningIn(model.spec.network, awake).length === 0 ? await nextPods() : undefined;
  const pods = started ?? chooseValidators(awake, options.model, connection);
  return { model, own, pods, nextPods, apiKey: await apiKeyOf(model, options.apiKeyFile, connection, io) };
}

export type Metadata = z.output<typeof pretrainedMetadata>;

/** A validator that has loaded the model. */
export interface Server extends Pod {
  readonly metadata: Metadata;
}

/** The validators of a model. One is asked for as long as it answers. */
export class Servers {
  readonly #options: ServersOptions;
  #current: Server | undefined;

  private constructor(options: ServersOptions) {
    this.#options = options;
  }

  /** @throws CommandError */
  static async of(
    command: 'embed' | 'chat',
    options: InferenceOptions,
    connection: Connection,
    io: ClientIo,
  ): Promise<Servers> {
    checkVersionFlag(options);
    const served = await findServed(command, options, connection, io);
    return new Servers({ ...served, model: options.model, version: options.version, connection, time: io });
  }

  /** The first answer. A refusal with a status that blames the request is not repeated. @throws CommandError */
  async ask<T>(request: (server: Server) => Promise<Result<T>>, signal: AbortSignal): Promise<T> {
    const { model, version, pods, nextPods, connection, time } = this.#options;
    const refusals = new Map<string, string>();
    for await (const pod of podsToAsk(new Set([this.#current?.pod ?? [], pods].flat()), nextPods)) {
      const reply = await whenFree(
        async () => {
          const server = await this.#describe(pod, signal);
          return 'value' in server ? request(server.value) : server;
        },
        { now: time.now, wait: time.wait, signal },
      );
      if ('value' in reply) return reply.value;
      if ([400, 401, 413].some((status) => status === reply.status)) throw new RejectedError(model, reply);
      refusals.set(pod, withSource(pod, reply.refusal));
    }
    throw failed(
      `No validator answered for model ${model}. ${[...refusals.values()].join('; ')}.`,
      version === undefined
        ? `Check the model and its validators: murmur status ${connection.where}`
        : `List the versions: murmur versions ${model} ${connection.where}`,
    );
  }

  /** Also shows which route leads to the pod, so that a long request is not sent on both. */
  async #describe(pod: string, signal: AbortSignal): Promise<Result<Server>> {
    if (this.#current?.pod === pod) return { value: this.#current };
    const { apiKey, connection } = this.#options;
    const path = `${modelPath(modelId(this.#options))}/metadata`;
    const target = { transport: connection.transport, namespace: connection.namespace, pod, apiKey };
    const found = await fetchJson(target, path, pretrainedMetadata, signal, LOAD_TIMEOUT_MS);
    if ('refusal' in found) return found;
    this.#current = { ...target, metadata: found.value };
    return { value: this.#current };
  }
}

interface ServersOptions {
  readonly time: Pick<ClientIo, 'now' | 'wait'>;
  readonly model: string;
  readonly version: string | undefined;
  readonly pods: readonly string[];
  readonly nextPods: NextPods;
  readonly apiKey: string | undefined;
  readonly connection: Connection;
}

/** A validator has found the request wrong. */
export class RejectedError extends CommandError {
  readonly code: Refused['code'];

  constructor(model: string, { refusal, status, error = refusal, code }: Refused) {
    const fix = status === 401 ? API_KEY_ADVICE : undefined;
    super('misused', `Model ${model} rejected the request: ${error}`, fix);
    this.code = code;
  }
}
