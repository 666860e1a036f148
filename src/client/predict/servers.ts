/** Requests to pretrained models, which may have to be loaded first, and compute for long. */
import type { z } from 'zod';
import type { Model } from '../../api/index.ts';
import type { ClusterFlags } from '../../cli/flags.ts';
import type { Io } from '../../cli/io.ts';
import { chooseModel, chooseValidators } from '../cluster/choose.ts';
import type { Connection } from '../cluster/connection.ts';
import { listFleets } from '../cluster/list.ts';
import { CommandError, exitCodes, failed, usageError, withSource } from '../errors.ts';
import { fetchJson, type Pod, type Refused, type Result } from '../pod/exchange.ts';
import { API_KEY_ADVICE, apiKeyOf } from './api-key.ts';
import { LOAD_TIMEOUT_MS, modelPath, pretrainedMetadata } from './describe.ts';

/** How long a validator may send nothing. */
export const INFERENCE_TIMEOUT_MS = 5 * 60_000;
const RETRY_MS = 1000;
const MAX_BUSY_MS = 3 * 60_000;

/** Asks again while the validator is busy or loads the model. */
export async function whenFree<T extends object>(
  ask: () => Promise<T>,
  { now, wait, signal }: Pick<Io, 'now' | 'wait' | 'signal'>,
): Promise<T> {
  for (const startedAt = now(); ; ) {
    const reply = await ask();
    const isBusy = 'refusal' in reply && /^(429|503 .*is being loaded)/.test(String(reply.refusal));
    if (!isBusy || now() - startedAt >= MAX_BUSY_MS) return reply;
    await wait(RETRY_MS, signal);
  }
}

/** Refuses a model that this command cannot ask. @throws CommandError */
export function checkCommand({ metadata: { name }, spec }: Model, command: 'embed' | 'chat' | 'predict'): void {
  const { task = 'classification' } = spec;
  const right = task === 'embedding' ? 'embed' : task === 'generation' ? 'chat' : 'predict';
  if (right === 'chat' && command === 'chat' && spec.serving?.receipts === 'always') {
    throw usageError(
      `murmur chat cannot use model ${name}: it streams, and serving.receipts always allows no streams.`,
      'Use POST /v1/chat/completions with a seed, or remove serving.receipts.',
    );
  }
  if (right === command) return;
  throw usageError(`murmur ${command} cannot use model ${name}: its task is ${task}.`, `Use: murmur ${right} ${name}`);
}

/** Flags of the commands that ask a pretrained model. */
export interface InferenceFlags extends ClusterFlags {
  readonly model: string;
  readonly apiKeyFile?: string;
}

export type Metadata = z.output<typeof pretrainedMetadata>;

/** A validator that has loaded the model. */
export interface Server extends Pod {
  readonly apiKey: string | undefined;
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
  static async of(command: 'embed' | 'chat', flags: InferenceFlags, connection: Connection, io: Io): Promise<Servers> {
    const listed = await listFleets(connection.client, connection.namespace, io.signal);
    const model = chooseModel(listed, flags.model, connection);
    checkCommand(model, command);
    const pods = chooseValidators(listed, flags.model, connection);
    const apiKey = await apiKeyOf(model, flags.apiKeyFile, connection, io);
    return new Servers({ model: flags.model, pods, apiKey, connection, time: io });
  }

  /** The first answer. A refusal with a status that blames the request is not repeated. @throws CommandError */
  async ask<T>(request: (server: Server) => Promise<Result<T>>, signal: AbortSignal): Promise<T> {
    const { model, pods, connection, time } = this.#options;
    const refusals: string[] = [];
    for (const pod of new Set([this.#current?.pod ?? [], pods].flat())) {
      const reply = await whenFree(
        async () => {
          const server = await this.#describe(pod, signal);
          return 'value' in server ? request(server.value) : server;
        },
        { now: time.now, wait: time.wait, signal },
      );
      if ('value' in reply) return reply.value;
      if (/^(400|401|413)\b/.test(reply.refusal)) throw new RejectedError(model, reply);
      refusals.push(withSource(pod, reply.refusal));
    }
    throw failed(
      `No validator answered for model ${model}. ${refusals.join('; ')}.`,
      `Check the model and its validators: murmur status ${connection.where}`,
    );
  }

  /** Also shows which route leads to the pod, so that a long request is not sent on both. */
  async #describe(pod: string, signal: AbortSignal): Promise<Result<Server>> {
    if (this.#current?.pod === pod) return { value: this.#current };
    const { model, apiKey, connection } = this.#options;
    const target = { transport: connection.transport, namespace: connection.namespace, pod };
    const found = await fetchJson(target, `${modelPath(model)}/metadata`, pretrainedMetadata, signal, LOAD_TIMEOUT_MS);
    if ('refusal' in found) return found;
    this.#current = { ...target, apiKey, metadata: found.value };
    return { value: this.#current };
  }
}

interface ServersOptions {
  readonly time: Pick<Io, 'now' | 'wait'>;
  readonly model: string;
  readonly pods: readonly string[];
  readonly apiKey: string | undefined;
  readonly connection: Connection;
}

/** A validator has found the request wrong. */
export class RejectedError extends CommandError {
  readonly code: Refused['code'];

  constructor(model: string, { refusal, code }: Refused) {
    const fix = refusal.startsWith('401') ? API_KEY_ADVICE : undefined;
    super(exitCodes.misused, `Model ${model} rejected the request: ${refusal.slice(4)}`, fix);
    this.code = code;
  }
}
