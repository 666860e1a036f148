import { timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyInstance } from 'fastify';
import { apiKeyDigestOf, type CharterModel } from '../../network/membership/index.ts';
import { errorAnswer } from './answers.ts';
import type { Answer } from './types.ts';
import { splitName } from './version-names.ts';

/**
 * Makes every route below `/v1/models/:name` need the model's key, also those that are added later. Routes with a body check it
 * themselves too, before they read it.
 */
export function requireApiKeys(http: FastifyInstance, find: (name: string) => CharterModel | undefined): void {
  // After `onRequest`, so that a page of an allowed origin can read the refusal.
  http.addHook<{ Params: { name?: string } }>('preHandler', ({ routeOptions, params, headers }, reply, done) => {
    const { name } = params;
    const model = name !== undefined && routeOptions.url?.startsWith('/v1/models/') && find(splitName(name).name);
    const refusal = model ? checkApiKey(model, headers) : undefined;
    if (refusal === undefined) return done();
    if (refusal.status === 401) reply.header('www-authenticate', 'Bearer');
    reply.code(refusal.status).type('application/json; charset=utf-8').send(refusal.body);
  });
}

/** The refusal of a request that lacks the model's API key; undefined if it has the key, or needs none. */
export function checkApiKey(model: CharterModel, headers: IncomingHttpHeaders): Answer | undefined {
  const { name, uid, spec, apiKeyDigest, previousApiKeyDigest } = model;
  const secret = spec.serving?.apiKeySecretRef;
  if (secret === undefined) return undefined;
  if (apiKeyDigest === undefined) {
    return errorAnswer(
      503,
      `Model "${name}" needs an API key, but the operator could not read key "${secret.key}" of Secret "${secret.name}". ` +
        'Create it, or remove serving.apiKeySecretRef.',
    );
  }
  const keys = keysIn(headers);
  const isSent = (digest: string): boolean =>
    keys.some((key) => timingSafeEqual(Buffer.from(apiKeyDigestOf(uid, key), 'hex'), Buffer.from(digest, 'hex')));
  if (isSent(apiKeyDigest) || (previousApiKeyDigest !== undefined && isSent(previousApiKeyDigest))) return undefined;
  return errorAnswer(
    401,
    keys.length === 0
      ? `Model "${name}" needs an API key. Send it in the header "Authorization: Bearer <key>" or "X-API-Key: <key>".`
      : `The API key is not that of model "${name}". Send the key from the Secret that serving.apiKeySecretRef names.`,
  );
}

/** The API server's proxy drops `Authorization`, so there is a second header. */
function keysIn({ authorization = '', 'x-api-key': apiKey }: IncomingHttpHeaders): readonly string[] {
  const bearer = /^bearer /i.test(authorization) ? authorization.slice('bearer '.length) : '';
  // Node reads headers as Latin-1, and Secrets are UTF-8.
  return [bearer, typeof apiKey === 'string' ? apiKey : '']
    .map((key) => Buffer.from(key, 'latin1').toString('utf8').trim())
    .filter((key) => key !== '');
}
