import { z } from 'zod';
import { API_VERSION } from './names.ts';
import { type Rule, type Transition, text, withRules } from './rules.ts';

const LABEL = /^[a-z]([-a-z0-9]*[a-z0-9])?$/;
const SUBDOMAIN = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/;

/** A name that is a valid DNS label (RFC 1035), such as that of a network. */
export const label = (field: string) =>
  text(LABEL, 63, `${field} must be lower-case letters, digits and "-", beginning with a letter, such as "default".`);

/** A name of another object (RFC 1123 subdomain). */
export const objectName = (field: string) =>
  text(SUBDOMAIN, 253, `${field} must be the name of an object: lower-case letters, digits, "-" and ".".`);

/** A relative path. No part begins with a dot, so it cannot leave its folder. */
export const FILE_PATH = /^[A-Za-z0-9_-][A-Za-z0-9._-]*(\/[A-Za-z0-9_-][A-Za-z0-9._-]*)*$/;

/** A path relative to the root of a volume. */
export const filePath = (field: string, example: string) =>
  text(FILE_PATH, 1024, `${field} must be the path of a file within the volume, such as "${example}".`);

/** SHA-256 of a file. */
export const fileDigest = (field: string) =>
  text(/^[0-9a-f]{64}$/, 64, `${field} must be 64 lower-case hex digits, as sha256sum prints them.`);

/** A reference to an object of a known kind in the same namespace. */
export const localRef = (field: string, what: string) =>
  z.object({ name: objectName(`${field}.name`).describe(`Name of the ${what}, in the same namespace.`) });

/** Prefix of the labels and annotations that only the operator sets. */
const RESERVED = 'murmuration.dev/';
const notReserved: Rule = {
  cel: `self.all(name, !name.startsWith('${RESERVED}'))`,
  says: `names must not begin with ${RESERVED}, which the operator alone sets: choose another name.`,
};

const labelValue = text(
  /^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$/,
  63,
  'a label must be at most 63 letters, digits, "-", "_" and ".", beginning and ending with a letter or digit.',
);

/** A label selector. The names are not checked here, which would exceed the cost limit of CEL. */
export const selector = z.record(z.string(), labelValue).meta({ maxProperties: 64 });
/** Labels to put on an object. */
export const labels = withRules(selector, [notReserved]);
export const annotations = withRules(z.record(z.string(), z.string().max(16_384)).meta({ maxProperties: 64 }), [
  notReserved,
]);

/** An owner reference, as in Kubernetes. */
export const OwnerReference = z.object({
  apiVersion: z.string(),
  kind: z.string(),
  name: z.string(),
  uid: z.string(),
  controller: z.boolean().optional(),
  blockOwnerDeletion: z.boolean().optional(),
});
export type OwnerReference = z.output<typeof OwnerReference>;

/** The fields of Kubernetes' ObjectMeta that this program reads. Times are RFC 3339 text. */
export const ObjectMeta = z.object({
  name: z.string(),
  namespace: z.string().optional(),
  uid: z.string().optional(),
  resourceVersion: z.string().optional(),
  generation: z.int().optional(),
  creationTimestamp: z.string().optional(),
  deletionTimestamp: z.string().optional(),
  deletionGracePeriodSeconds: z.int().optional(),
  labels: z.record(z.string(), z.string()).optional(),
  annotations: z.record(z.string(), z.string()).optional(),
  finalizers: z.array(z.string()).optional(),
  ownerReferences: z.array(OwnerReference).optional(),
});
export type ObjectMeta = z.output<typeof ObjectMeta>;

/**
 * The schema of a whole object of one of our kinds.
 * @param transitions rules about changes of the spec that depend on the status. `at` is relative to the spec
 */
export function object<K extends string, S extends z.ZodType, T extends z.ZodType>(
  kind: K,
  spec: S,
  status: T,
  rules: readonly Rule[],
  transitions: readonly Transition[] = [],
) {
  const whole = z.object({
    apiVersion: z.literal(API_VERSION),
    kind: z.literal(kind),
    metadata: ObjectMeta,
    spec,
    status: status.optional(),
  });
  const onWhole = transitions.map((rule) => ({ ...rule, at: `.spec${rule.at ?? ''}` }));
  return withRules(whole, rules as readonly Rule[], onWhole);
}

/** Names become pod names, host names and label values, so the rules are stricter than those of Kubernetes. */
export const plainName = (kind: string, max: number): Rule => ({
  cel: `self.metadata.name.size() <= ${max} && self.metadata.name.matches(r'${LABEL.source}')`,
  says:
    `metadata.name of a ${kind} must be at most ${max} characters: lower-case letters, digits and "-", ` +
    'beginning with a letter.',
});

export const uploadCid = (says: string) => text(/^bafyrei[a-h][a-z2-7]{50}[aeimquy4]$/, 59, says);
