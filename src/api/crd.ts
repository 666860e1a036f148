import { COLUMNS } from './columns.ts';
import { UNOBSERVED } from './conditions.ts';
import { KINDS, type Kind, type KindName } from './kinds.ts';
import { EXPLICIT_PATHS } from './model/defaults/encoding.ts';
import { GROUP, VERSION } from './names.ts';
import { withValue } from './rules.ts';
import { type JsonSchema, structuralSchema } from './structural.ts';

/** What `kubectl explain` shows for each kind. */
const DESCRIPTIONS: Readonly<Record<KindName, string>> = {
  ValidatorNode: 'One validator: a pod, a volume, an identity key and a stake key.',
  ValidatorFleet: 'A set of validators made from one template.',
  Model: 'A model that validators train together: its architecture, its data and how to train it.',
  ModelShard:
    'A part of a model version, and the validators that hold copies of it. Created by the operator; create one yourself to keep a version.',
  Network: 'Our part in a joint network, in which several owners train together. It has the name of the network.',
  StakeKeyReservation: 'A lock that keeps two validators from using the same stake key. Created by the operator.',
};

/** For `kubectl scale vf/...` and autoscalers. */
const SCALE = {
  specReplicasPath: '.spec.replicas',
  statusReplicasPath: '.status.replicas',
  labelSelectorPath: '.status.selector',
} as const;

/** The status of an object that the operator has not seen. */
const DEFAULT_STATUS = { observedGeneration: UNOBSERVED } as const;

/**
 * What the migration of stored Models reads. The API server drops unknown fields whenever it reads an object, so they stay in the CRD for
 * as long as such Models can exist.
 */
const MIGRATED_FIELDS: Readonly<Record<string, JsonSchema>> = {
  ...Object.fromEntries(
    EXPLICIT_PATHS.map((path) => [
      `spec.${path}`,
      { type: 'array', maxItems: 4, items: { type: 'string', maxLength: 16 } },
    ]),
  ),
  'status.defaulted': { type: 'object', additionalProperties: { type: 'string' } },
  'status.serving.defaultVersion': { type: 'string' },
  'status.pretrained.tokenization': { type: 'integer' },
};

const withMigratedFields = (schema: JsonSchema): JsonSchema =>
  Object.entries(MIGRATED_FIELDS).reduce(
    (all, [path, field]) =>
      withValue(all, `.${path}`.replaceAll('.', '.properties.').slice(1), {
        ...field,
        description: 'No longer used. The operator removes it from stored Models.',
      }),
    schema,
  );

/** The schema of a whole object. The API server checks metadata itself. */
function objectSchema(name: KindName, kind: Kind): JsonSchema {
  const plain = structuralSchema(kind.schema);
  const schema = name === 'Model' ? withMigratedFields(plain) : plain;
  const properties = schema.properties ?? {};
  return {
    ...schema,
    description: DESCRIPTIONS[name],
    properties: {
      ...properties,
      apiVersion: { type: 'string' },
      kind: { type: 'string' },
      metadata: { type: 'object' },
      // Nobody waits for a reservation, which only the operator creates.
      ...(name !== 'StakeKeyReservation' && { status: { ...properties.status, default: DEFAULT_STATUS } }),
    },
    required: ['spec'],
  };
}

/** The CustomResourceDefinition of a kind, as plain JSON. */
export function customResourceDefinition(name: KindName) {
  const kind: Kind = KINDS[name];
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${kind.plural}.${GROUP}`, labels: { 'app.kubernetes.io/name': 'murmuration' } },
    spec: {
      group: GROUP,
      scope: kind.namespaced ? 'Namespaced' : 'Cluster',
      names: {
        kind: kind.kind,
        listKind: `${kind.kind}List`,
        plural: kind.plural,
        singular: kind.singular,
        shortNames: kind.shortNames,
        categories: ['murmuration'],
      },
      versions: [
        {
          name: VERSION,
          served: true,
          storage: true,
          additionalPrinterColumns: COLUMNS[name],
          subresources: { status: {}, ...(name === 'ValidatorFleet' ? { scale: SCALE } : {}) },
          schema: { openAPIV3Schema: objectSchema(name, kind) },
        },
      ],
    },
  };
}
