/** Passes a request of the page on to a validator. The browser chooses neither the pod, nor the path, nor any header. */
import { z } from 'zod';
import { chooseValidators } from '../client/cluster/choose.ts';
import { CommandError, reasonOf } from '../client/errors.ts';
import { errorIn, keyHeaders, ProxyForbidden, parseJson, readBytes, send } from '../client/pod/exchange.ts';
import { type Client, Forbidden, type Transport } from '../lib/kube/index.ts';
import { kinds } from './feed.ts';
import type { ModelRoute } from './page-state.ts';

/** A connection with the credentials of the person who looks at the page. */
export interface Viewer {
  readonly client: Pick<Client, 'find' | 'list'>;
  readonly transport: Transport;
  readonly namespace: string;
}

export interface Question {
  readonly model: string;
  readonly route: ModelRoute;
  readonly input?: object | undefined;
  /** As the viewer has typed it. The Model's Secret is never read. */
  readonly apiKey?: string | undefined;
}

/** Fastify sends its fields as JSON. */
export class Refusal extends Error {
  readonly statusCode: number;
  /** The code of an error in OpenAI's format. */
  readonly code: string | undefined;

  constructor(statusCode: number, message: string, code?: string) {
    super(message);
    this.statusCode = statusCode;
    this.code = code;
  }
}

type Input = { readonly mapping?: unknown };
type Route = (model: string, input: Input) => { readonly path: string; readonly body?: string };

const openAi =
  (path: string): Route =>
  (model, input) => ({ path, body: JSON.stringify({ ...input, model }) });

/** Whose mapping applies, if the validators of the site differ. */
const queryOf = (mapping: unknown): string =>
  typeof mapping === 'string' ? `?${new URLSearchParams({ mapping })}` : '';

/** All that the page can ask. None of it changes a validator. */
export const ROUTES: Readonly<Record<ModelRoute, Route>> = {
  evaluation: (model) => ({ path: `/v1/models/${model}/evaluation` }),
  metadata: (model, { mapping }) => ({ path: `/v1/models/${model}/metadata${queryOf(mapping)}` }),
  predict: (model, { mapping, ...input }) => ({
    path: `/v1/models/${model}:predict${queryOf(mapping)}`,
    body: JSON.stringify(input),
  }),
  embeddings: openAi('/v1/embeddings'),
  completions: openAi('/v1/completions'),
  chat: openAi('/v1/chat/completions'),
};

const MAX_PODS = 3;
const MAX_ERROR_BYTES = 65_536;
const coded = z.object({ error: z.object({ code: z.string().max(64) }) });

/** The body of the first answer, as it arrives. @throws Refusal */
export async function askModel(
  viewer: Viewer,
  question: Question,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  const { model, route, input = {}, apiKey } = question;
  const target = ROUTES[route](model, input);
  const isPost = target.body !== undefined;
  const request = { ...target, accept: '*/*', headers: keyHeaders(apiKey), isSlow: isPost, signal };
  const reasons: string[] = [];
  for (const pod of await podsOf(viewer, model, signal)) {
    const answer = await send({ ...viewer, pod }, request).catch((error: unknown) => {
      if (error instanceof ProxyForbidden) throw new Refusal(403, error.message);
      reasons.push(reasonOf(error));
    });
    if (answer === undefined) continue;
    const { status, body } = answer;
    if (status === 200) return body;
    const bytes = await readBytes(body, MAX_ERROR_BYTES);
    const reason = errorIn(bytes) ?? `Its status was ${status}.`;
    if (status === 401) throw new Refusal(401, `Type the right API key of model ${model}.`);
    if (status === 400 || status === 413)
      throw new Refusal(status, reason, coded.safeParse(parseJson(bytes)).data?.error.code);
    reasons.push(reason);
  }
  throw new Refusal(503, `No validator has answered. ${reasons[0]}`);
}

async function podsOf({ client, namespace }: Viewer, name: string, signal: AbortSignal): Promise<readonly string[]> {
  try {
    const model = await client.find(kinds.models, { namespace, name });
    if (model === undefined) throw new Refusal(404, `There is no model ${name} in namespace ${namespace}.`);
    const { items: nodes } = await client.list(kinds.nodes, { namespace, signal });
    const listed = { models: [model], nodes, fleets: [], shards: [] };
    return chooseValidators(listed, name, { namespace, where: '' }).slice(0, MAX_PODS);
  } catch (error) {
    if (error instanceof Forbidden)
      throw new Refusal(403, `You may not read the Models and ValidatorNodes of namespace ${namespace}.`);
    throw error instanceof CommandError ? new Refusal(503, error.message) : error;
  }
}
