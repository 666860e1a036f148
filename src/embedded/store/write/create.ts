import { defined } from '../../../lib/base/index.ts';
import { applyDefaults, check, updateManagedFields } from '../../fields/index.ts';
import type { KubeObject, ManagedFields, Metadata } from '../../json.ts';
import { timeText } from '../../json.ts';
import type { WriteOptions, WriteResult } from '../../objects.ts';
import type { Resource } from '../../resource.ts';
import { alreadyExists, forbidden, notFound, StatusError } from '../../status-error.ts';
import type { StoreContext } from '../context.ts';
import { conversionOf } from '../stored-version.ts';
import { keyOfObject } from '../table.ts';
import { hasGeneration, keepsStatusOnCreate, withNamespaceFinalizer } from './built-in-rules.ts';
import { fieldManagerOf } from './field-manager.ts';
import { generatedName, newUid } from './generated-names.ts';
import { metadataCauses } from './metadata.ts';
import { type DecodedObject, decodeBody, validationError } from './read-object.ts';

const NAMESPACES = { group: '', plural: 'namespaces', kind: 'Namespace' } as const;

/** Creates an object from a request body. @throws StatusError */
export function create(
  context: StoreContext,
  resource: Resource,
  namespace: string,
  body: unknown,
  options: WriteOptions,
): WriteResult {
  return createFrom(context, resource, decodeBody(resource, body, { namespace, name: '' }, options), options);
}

/**
 * Creates an object that was already parsed.
 * @param managedFields field owners, if known. Default: the writer owns all fields that it set
 */
export function createFrom(
  context: StoreContext,
  resource: Resource,
  { object, warnings, malformed }: DecodedObject,
  options: WriteOptions,
  managedFields?: readonly ManagedFields[],
): WriteResult {
  if (object.metadata.resourceVersion !== undefined) {
    throw new StatusError(500, '', 'resourceVersion should not be set on objects to be created');
  }
  const { table, fromStorage, toStorage } = conversionOf(resource);
  const given = withoutStatus(resource, applyDefaults(resource.schema, object));
  const full = resource.complete?.(given, undefined) ?? given;
  const identified = { ...full, metadata: fillMetadata(context, resource, full.metadata) };
  checkNamespace(context, resource, identified.metadata);
  const { name } = identified.metadata;
  const causes = [
    ...metadataCauses(resource, identified.metadata),
    ...check(resource.schema, withoutStatus(resource, identified)),
    ...(resource.check?.(identified, undefined) ?? []),
  ];
  if (causes.length > 0) throw validationError(context, resource, name ?? '', causes, malformed);
  const owned =
    managedFields ??
    updateManagedFields(resource.schema, undefined, identified, fieldManagerOf(context, resource, options));
  const admitted = withNamespaceFinalizer(resource, resource.admit?.(identified) ?? identified);
  const owners = owned.length === 0 ? {} : { managedFields: owned };
  // Kubernetes applies defaults again when it reads a custom object, so a default status returns, and has no owner.
  const defaulted = context.resources.isCustom(resource) ? applyDefaults(resource.schema, admitted) : admitted;
  const made = { ...defaulted, metadata: { ...admitted.metadata, ...owners } };
  const present = context.state.table(table).get(keyOfObject(made));
  if (present !== undefined) throw existsError(resource, present);
  const stored = options.dryRun === true ? made : fromStorage(context.state.put(table, toStorage(made)));
  return { object: stored, created: true, warnings: [...warnings, ...(resource.warn?.(made) ?? [])] };
}

/** Removes the status of a new object, which only the cluster sets. */
function withoutStatus(resource: Resource, object: KubeObject): KubeObject {
  if (!resource.hasStatus || object.status === undefined || keepsStatusOnCreate(resource)) return object;
  const { status: _, ...rest } = object;
  return rest as KubeObject;
}

/** Metadata of a new object, with the fields that the server sets. */
function fillMetadata({ clock, random, resources }: StoreContext, resource: Resource, given: Metadata): Metadata {
  const { name, generateName, namespace, labels, annotations, ownerReferences, finalizers } = given;
  return defined({
    name: name ?? (generateName === undefined ? undefined : generatedName(generateName, random)),
    generateName,
    namespace,
    uid: newUid(random),
    generation: resources.isCustom(resource) || hasGeneration(resource) ? 1 : undefined,
    creationTimestamp: timeText(clock.now()),
    labels,
    annotations,
    ownerReferences,
    finalizers,
  }) as Metadata;
}

/** Checks that the namespace exists and is not being deleted. */
function checkNamespace({ state }: StoreContext, resource: Resource, { namespace, name }: Metadata): void {
  if (!resource.namespaced || namespace === undefined) return;
  const found = state.table('namespaces').get(namespace);
  if (found === undefined) throw notFound(NAMESPACES, namespace);
  if (found.metadata.deletionTimestamp === undefined) return;
  const why = `unable to create new content in namespace ${namespace} because it is being terminated`;
  const error = forbidden(resource, name, why);
  throw new StatusError(error.code, error.reason, error.message, {
    ...error.details,
    causes: [
      {
        reason: 'NamespaceTerminating',
        message: `namespace ${namespace} is being terminated`,
        field: 'metadata.namespace',
      },
    ],
  });
}

function existsError(resource: Resource, present: KubeObject): StatusError {
  const error = alreadyExists(resource, present.metadata.name);
  if (present.metadata.deletionTimestamp === undefined) return error;
  return new StatusError(error.code, error.reason, `object is being deleted: ${error.message}`, error.details);
}
