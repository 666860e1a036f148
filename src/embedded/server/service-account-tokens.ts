/** `serviceaccounts/NAME/token`: issues tokens for a service account, for `kubectl create token`. */

import type { Fields } from '../json.ts';
import { asRecord, timeText } from '../json.ts';
import { type ObjectRequestContext, readObject, resourceNotFound, respond } from './request.ts';

/** Reported lifetime of tokens, after which clients request a new one. */
const DEFAULT_EXPIRATION_SECONDS = 3600;

export async function issueToken(context: ObjectRequestContext): Promise<void> {
  const { cluster, reply, resource, ref } = context;
  if (cluster.tokenOf === undefined) throw resourceNotFound();
  const body = await readObject(context);
  const spec: Fields = asRecord(asRecord(body).spec);
  cluster.objects.get(resource, ref);
  const seconds = Number(spec.expirationSeconds ?? DEFAULT_EXPIRATION_SECONDS) || DEFAULT_EXPIRATION_SECONDS;
  const until = timeText(cluster.clock.now() + seconds * 1000);
  const status = { token: cluster.tokenOf(ref), expirationTimestamp: until };
  const { namespace, name } = ref;
  const made = { kind: 'TokenRequest', apiVersion: 'authentication.k8s.io/v1', metadata: { namespace, name } };
  respond(reply, { ...made, spec, status }, 201);
}
