import type { FastifyInstance, FastifyReply } from 'fastify';
import type { Registry } from 'prom-client';
import { z } from 'zod';
import {
  admitOrigin,
  answerPreflights,
  namesOrigin,
  noSuchModel,
  type OpenAiRoutesOptions,
  openAiModelOf,
  requireApiKeys,
  serveOpenAi,
  serveOpenInference,
  servePredictions,
} from '../../ml/serving/index.ts';
import { createServer, refuse } from '../json-server.ts';
import type { LearningCurves } from '../learn/measuring/learning-curves.ts';
import type { Catalog } from '../serving/catalog.ts';
import { closeRoutes, isForwarded, ONLY_FORWARDED, openRoutes } from './access.ts';

export interface HttpOptions {
  readonly release?: string | undefined;
  readonly metrics: Registry;
  /** Called before metrics are read, to update gauges. */
  readonly refresh: () => void;
  /** Why the validator is not ready; undefined: it is. */
  readonly notReady: () => string | undefined;
  readonly status: () => unknown;
  readonly serving: OpenAiRoutesOptions;
  readonly catalog: Pick<Catalog, 'find' | 'certificate'>;
  /** Learning curve of a model, a bounded number of points; undefined where the model is not trained here. */
  readonly history: (name: string) => ReturnType<LearningCurves['of']>;
}

/** `?q=` of the search index: words to find models by. */
const SearchQuery = z.object({ q: z.string().max(256).optional() });
/** `?version=` of a certificate: CID or number of the version. */
const CertificateQuery = z.object({ version: z.string().max(128).optional() });

/**
 * Health, metrics, status, search and serving of one validator.
 * Prediction follows TensorFlow Serving's REST API: `GET /v1/models/<name>`, `POST /v1/models/<name>:predict`, and the Open
 * Inference Protocol. Embeddings and completions follow OpenAI's API.
 */
export function createHttp(options: HttpOptions): FastifyInstance {
  const http = createServer();
  answerPreflights(http, () => options.serving.models?.() ?? []);
  closeRoutes(http);
  http.get('/status', async () => options.status());
  serveCertificates(http, options.catalog);
  openRoutes(http, (open) => {
    requireApiKeys(open, (name) => options.serving.model(name));
    serveState(open, options);
    serveLists(open, options);
    // It has the figures that /metrics has.
    serveHistory(open, options.history);
    servePredictions(open, options.serving);
    serveOpenInference(open, {
      ...options.serving,
      release: options.release,
      isReady: () => options.notReady() === undefined,
    });
    serveOpenAi(open, options.serving);
  });
  return http;
}

function serveState(http: FastifyInstance, options: HttpOptions): void {
  http.get('/healthz', async () => 'ok\n');
  http.get('/readyz', async (_request, reply) => {
    const why = options.notReady();
    return why === undefined ? 'ok\n' : reply.code(503).send(`${why}\n`);
  });
  http.get('/metrics', async (_request, reply) => {
    options.refresh();
    return reply.type(options.metrics.contentType).send(await options.metrics.metrics());
  });
}

/** OpenAI's list of models. */
const listOf = (models: readonly { readonly name: string }[]): object => ({
  object: 'list',
  data: models.map(({ name }) => openAiModelOf(name)),
});

/** A page learns only the names of the models that admit it. Undefined if none does, or the request comes from no page. */
function listForPage(reply: FastifyReply, serving: HttpOptions['serving']): object | undefined {
  const admitting = serving.models?.().filter((model) => namesOrigin(model, reply.request)) ?? [];
  return admitOrigin(reply, admitting) ? listOf(admitting) : undefined;
}

function serveLists(http: FastifyInstance, { catalog, serving }: HttpOptions): void {
  const names = () => listOf(serving.models?.().filter(({ spec }) => spec.architecture.pretrained !== undefined) ?? []);
  http.get('/v1/models', async (request, reply) => {
    const query = SearchQuery.safeParse(request.query);
    if (!query.success) return refuse(reply, 400, 'q must be one text of at most 256 characters.');
    const forPage = listForPage(reply, serving);
    if (forPage !== undefined) return forPage;
    const { q } = query.data;
    // The catalog has figures, and the names of files and validators.
    if (!isForwarded(request)) return q === undefined ? names() : refuse(reply, 403, ONLY_FORWARDED);
    const models = catalog.find(q ?? '');
    const pretrained = models.filter(({ name }) => serving.model(name)?.spec.architecture.pretrained !== undefined);
    return { models, ...listOf(pretrained) };
  });
  // For gateways, wherever they connect from.
  http.get('/public/v1/models', async (_request, reply) => listForPage(reply, serving) ?? names());
}

function serveCertificates(http: FastifyInstance, catalog: HttpOptions['catalog']): void {
  http.get<{ Params: { name: string } }>('/v1/models/:name/certificate', async (request, reply) => {
    const { name } = request.params;
    const query = CertificateQuery.safeParse(request.query);
    if (!query.success) return refuse(reply, 400, 'version must be one CID or number.');
    const { version } = query.data;
    const answer = catalog.certificate(name, version);
    if (answer !== undefined) return answer;
    const what = version === undefined ? 'certified version' : `certificate of version ${version}`;
    return refuse(reply, 404, `This validator knows no ${what} of a model "${name}", or not yet.`);
  });
}

/** `GET /v1/models/<name>/history`: how a model learned here, oldest first. */
function serveHistory(http: FastifyInstance, history: HttpOptions['history']): void {
  http.get<{ Params: { name: string } }>('/v1/models/:name/history', async (request, reply) => {
    const { name } = request.params;
    const known = history(name);
    return known === undefined
      ? refuse(reply, 404, noSuchModel(name))
      : { model: { name, uid: known.uid }, points: known.points };
  });
}
