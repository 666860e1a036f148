/** `serviceaccounts/NAME/token`: issues tokens for a service account, for `kubectl create token`. */

import type { Fields } from '../json.ts';
import { asRecord, timeText } from '../json.ts';
import { answer, missingResource, type ObjectCall, objectIn } from './request.ts';

/** Reported lifetime of tokens, after which clients request a new one. s */
const HOUR = 3600;

export async function issueToken(call: ObjectCall): Promise<void> {
  const { cluster, reply, resource, ref } = call;
  if (cluster.tokenOf === undefined) throw missingResource();
  const body = await objectIn(call);
  const spec: Fields = asRecord(asRecord(body).spec);
  cluster.objects.get(resource, ref);
  const seconds = Number(spec.expirationSeconds ?? HOUR) || HOUR;
  const until = timeText(cluster.clock.now() + seconds * 1000);
  const status = { token: cluster.tokenOf(ref), expirationTimestamp: until };
  const { namespace, name } = ref;
  const made = { kind: 'TokenRequest', apiVersion: 'authentication.k8s.io/v1', metadata: { namespace, name } };
  answer(reply, { ...made, spec, status }, 201);
}
