/** The Open Inference Protocol over HTTP, which KServe calls V2, with its extension for binary tensors. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { CharterModel } from '../../../network/membership/index.ts';
import { BadInputError } from '../../data/index.ts';
import { errorAnswer } from '../answers.ts';
import { checkApiKey } from '../api-key.ts';
import { decompressed } from '../body-text.ts';
import { admitOrigin } from '../browsers.ts';
import { bytesOf } from '../code/tensors.ts';
import { signsAlways } from '../receipts/signable.ts';
import {
  asksForReceipt,
  countForDrain,
  mappingChoiceOf,
  noSuchModel,
  type RoutesOptions,
  sendAnswer,
  setHeaders,
  signalFor,
} from '../routes.ts';
import { shownMetadata } from '../shown-metadata.ts';
import { inSiteTerms, termsOf, unclearTerms } from '../site-terms.ts';
import type { Answer, Call } from '../types.ts';
import { numberIn, splitName } from '../version-names.ts';
import { type Inference, inferenceIn, modelMetadataOf, responseOf } from './messages.ts';

const JSON_BYTES_HEADER = 'inference-header-content-length';

type Request = FastifyRequest<{ Params: { name?: string; version?: string }; Querystring: { mapping?: unknown } }>;

export interface OpenInferenceOptions extends RoutesOptions {
  readonly release?: string | undefined;
  /** Whether the validator is ready. */
  readonly isReady: () => boolean;
}

export function serveOpenInference(server: FastifyInstance, options: OpenInferenceOptions): void {
  const { model: find, answer, drain, predicted, release = 'unknown', isReady } = options;
  const send = (reply: FastifyReply, given: Answer): FastifyReply => sendAnswer(reply, given, drain);
  const admit = (request: Request): CharterModel | Answer => {
    const { name } = targetOf(request);
    const model = find(name);
    return model === undefined ? errorAnswer(404, noSuchModel(name)) : (checkApiKey(model, request.headers) ?? model);
  };
  const ofModel =
    (handle: (model: CharterModel, request: Request, reply: FastifyReply) => Promise<FastifyReply>) =>
    async (request: Request, reply: FastifyReply) => {
      const admitted = admit(request);
      return 'status' in admitted ? send(reply, admitted) : handle(admitted, request, reply);
    };
  const callOf = (verb: Call['verb'], model: CharterModel, request: Request, reply: FastifyReply): Call => ({
    ...{ verb, body: '', version: targetOf(request).version },
    signal: signalFor(model, reply),
  });

  const metadata = ofModel(async (model, request, reply) => {
    const terms = termsOf(model, mappingChoiceOf(request));
    if (terms.kind === 'no-such-validator') return send(reply, unclearTerms(model.name, terms));
    const given = await answer(model, callOf('metadata', model, request, reply));
    if (given.status !== 200) return send(reply, given);
    const shown = modelMetadataOf(model.name, shownMetadata(given.body, model.spec, terms));
    return send(reply, { ...given, body: JSON.stringify(shown) });
  });

  const ready = ofModel(async (model, request, reply) => {
    const given = await answer(model, callOf('status', model, request, reply));
    if (given.status !== 200) return send(reply, given);
    const isServed = given.served !== undefined;
    return send(reply, {
      ...given,
      status: isServed ? 200 : 503,
      body: JSON.stringify({ name: model.name, ready: isServed }),
    });
  });

  const infer = ofModel(async (model, request, reply) => {
    const inference = inferenceOf(model, request);
    if ('status' in inference) return send(reply, inference);
    const asked = { ...callOf('predict', model, request, reply), body: inference.body, tensors: inference.tensors };
    const call = inSiteTerms(model, asked, mappingChoiceOf(request));
    const given = 'status' in call ? call : await answer(model, call);
    if (given.status !== 200) return send(reply, given);
    const response = orRefusal(() => responseOf(model.name, inference, given));
    if ('status' in response) return send(reply, response);
    const { json, binary } = response;
    setHeaders(reply, given, drain);
    if (binary.length === 0) return reply.type('application/json').send(json);
    return reply
      .header(JSON_BYTES_HEADER, json.length)
      .type('application/octet-stream')
      .send(Buffer.concat([json, ...binary]));
  });

  server.register(async (http) => {
    http.removeAllContentTypeParsers();
    http.addContentTypeParser(
      '*',
      { parseAs: 'buffer' },
      async ({ headers, routeOptions }: FastifyRequest, body: Buffer) =>
        decompressed(body, headers['content-encoding'] ?? '', routeOptions.bodyLimit),
    );
    countForDrain(http, drain);
    http.addHook('onRequest', (request: Request, reply, done) => {
      const model = find(targetOf(request).name);
      admitOrigin(reply, model === undefined ? (options.models?.() ?? []) : [model]);
      done();
    });
    http.get('/v2', async () => ({ name: 'murmuration', version: release, extensions: ['binary_tensor_data'] }));
    http.get('/v2/health/live', async () => ({ live: true }));
    http.get('/v2/health/ready', async (_, reply) => reply.code(isReady() ? 200 : 503).send({ ready: isReady() }));
    for (const path of ['/v2/models/:name', '/v2/models/:name/versions/:version']) {
      http.get(path, metadata);
      http.get(`${path}/ready`, ready);
      http.post(`${path}/infer`, {
        // Before the body is read.
        onRequest(request: Request, reply, done) {
          const admitted = admit(request);
          if ('status' in admitted) send(reply, admitted);
          else done();
        },
        handler: infer,
        onResponse(request: Request, reply, done) {
          predicted?.(find(targetOf(request).name)?.name ?? '', reply.statusCode, reply.elapsedTime / 1000);
          done();
        },
      });
    }
  });
}

/** Unlike clients of TensorFlow Serving, these name a version only if they mean it. So no other one answers in its place. */
function targetOf({ params: { name = '', version } }: Request): ReturnType<typeof splitName> {
  return version === undefined
    ? splitName(name)
    : { name, version: numberIn(version) === undefined ? version : `@${version}` };
}

function inferenceOf(model: CharterModel, request: Request): Inference | Answer {
  const { body, headers, routeOptions } = request;
  if (asksForReceipt(request) || signsAlways(model))
    return errorAnswer(400, `This protocol gives no receipts. Use POST /v1/models/${model.name}:predict.`);
  const isForCode = model.spec.code !== undefined;
  const bytes = Buffer.isBuffer(body) ? body : Buffer.of();
  const inference = orRefusal(() => inferenceIn(bytes, headers[JSON_BYTES_HEADER]?.toString(), isForCode));
  // That is the most which one validator can forward to another. Bytes grow by a third in base64.
  const limit = (isForCode ? 2 : 1) * routeOptions.bodyLimit;
  if ('status' in inference) return inference;
  if (Buffer.byteLength(inference.body) + (4 / 3) * bytesOf(inference.tensors) <= limit) return inference;
  return errorAnswer(413, `The inputs have more than ${limit} bytes as JSON. Split them into several requests.`);
}

function orRefusal<T>(compute: () => T): T | Answer {
  try {
    return compute();
  } catch (error) {
    if (error instanceof BadInputError) return errorAnswer(400, error.message);
    throw error;
  }
}
