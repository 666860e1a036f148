/** The token with which the training pods of a Model are admitted by its validators, and their secret seed. */
import { createHash, createHmac } from 'node:crypto';
import { posix } from 'node:path';
import { CODE_FILES, LABELS, REASONS } from '../../api/index.ts';
import { controllerOf, type Existing, ownerReference, Secret } from '../../lib/kube/index.ts';
import type { Model } from '../kinds.ts';
import { managed } from '../labels.ts';
import { type Action, deletion } from '../reconcile/action.ts';
import type { Refusal } from '../reconcile/refusal.ts';

const KEY = posix.basename(CODE_FILES.token);

export const tokenSecretName = (model: string): string => `${model}-code-token`;

/** SHA-256 of the token in hex; undefined unless the Secret was made for this Model and has one. */
export function tokenDigestOf(model: Model, secret: Secret | undefined): string | undefined {
  const token = secret?.data?.[KEY];
  if (secret === undefined || !token || controllerOf(secret)?.uid !== model.metadata.uid) return undefined;
  return createHash('sha256').update(Buffer.from(token, 'base64')).digest('hex');
}

/**
 * Creates the Secret. One that is empty or was made for an earlier Model of this name is deleted first, since the operator may not
 * change Secrets.
 * @param secret the operator's Secret with that name
 * @param draw makes a random token
 * @param authorityKey from which the seed follows, so that a new token does not change which rows the code holds out
 */
export function planToken(
  model: Model,
  secret: Existing<Secret> | undefined,
  draw: () => string,
  authorityKey: Uint8Array,
): readonly Action[] {
  if (secret === undefined) return [{ do: 'create', kind: Secret, object: buildSecret(model, draw(), authorityKey) }];
  const isSettled = tokenDigestOf(model, secret) !== undefined || secret.metadata.deletionTimestamp !== undefined;
  return isSettled ? [] : [deletion(Secret, secret)];
}

/** The error if a foreign Secret has the name. */
export const tokenNameTaken = (model: Model): Refusal => ({
  reason: REASONS.NameTaken,
  message: `Secret ${tokenSecretName(model.metadata.name)} exists, but does not belong to this Model. Delete it, or create the Model with another name.`,
});

function buildSecret(model: Model, token: string, authorityKey: Uint8Array): Secret {
  const { name, namespace = '', uid } = model.metadata;
  const seed = createHmac('sha256', authorityKey).update(`murmuration/code-seed/1\0${uid}`).digest('hex');
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name: tokenSecretName(name),
      namespace,
      labels: { ...managed, [LABELS.model]: name },
      ownerReferences: [ownerReference(model)],
    },
    immutable: true,
    data: { [KEY]: btoa(token), [posix.basename(CODE_FILES.seed)]: btoa(seed) },
  };
}
