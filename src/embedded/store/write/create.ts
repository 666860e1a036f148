import { check, complete, track } from '../../fields/index.ts';
import type { KubeObject, ManagedFields, Metadata } from '../../json.ts';
import { timeText } from '../../json.ts';
import type { WriteOptions, Written } from '../../objects.ts';
import { alreadyExists, forbidden, notFound, Refusal } from '../../refusal.ts';
import type { Resource } from '../../resource.ts';
import type { Core } from '../core.ts';
import { formOf } from '../stored-version.ts';
import { keyOfObject } from '../table.ts';
import { countsGenerations, heldByCluster, takesStatusAtFirst } from './built-in-rules.ts';
import { writerOf } from './field-owner.ts';
import { generatedName, newUid } from './generated-names.ts';
import { metadataCauses } from './metadata.ts';
import { type Incoming, incoming, refusalOf } from './read-object.ts';

const NAMESPACES = { group: '', plural: 'namespaces', kind: 'Namespace' } as const;

/** Creates an object from a request body. @throws Refusal */
export function create(
  core: Core,
  resource: Resource,
  namespace: string,
  body: unknown,
  options: WriteOptions,
): Written {
  return createFrom(core, resource, incoming(resource, body, { namespace, name: '' }, options), options);
}

/**
 * Creates an object that was already parsed.
 * @param managedFields field owners, if known. Default: the writer owns all fields that it set
 */
export function createFrom(
  core: Core,
  resource: Resource,
  { object, warnings, malformed }: Incoming,
  options: WriteOptions,
  managedFields?: readonly ManagedFields[],
): Written {
  if (object.metadata.resourceVersion !== undefined) {
    throw new Refusal(500, '', 'resourceVersion should not be set on objects to be created');
  }
  const { table, show, store } = formOf(resource);
  const given = withoutStatus(resource, complete(resource.schema, object));
  const full = resource.complete?.(given, undefined) ?? given;
  const identified = { ...full, metadata: identity(core, resource, full.metadata) };
  checkNamespace(core, resource, identified.metadata);
  const { name } = identified.metadata;
  const causes = [
    ...metadataCauses(resource, identified.metadata),
    ...check(resource.schema, withoutStatus(resource, identified)),
    ...(resource.check?.(identified, undefined) ?? []),
  ];
  if (causes.length > 0) throw refusalOf(core, resource, name ?? '', causes, malformed);
  const owned = managedFields ?? track(resource.schema, undefined, identified, writerOf(core, resource, options));
  const admitted = heldByCluster(resource, resource.admit?.(identified) ?? identified);
  const owners = owned.length === 0 ? {} : { managedFields: owned };
  const made = { ...admitted, metadata: { ...admitted.metadata, ...owners } };
  const present = core.state.table(table).get(keyOfObject(made));
  if (present !== undefined) throw taken(resource, present);
  const stored = options.dryRun === true ? made : show(core.state.put(table, store(made)));
  return { object: stored, created: true, warnings: [...warnings, ...(resource.warn?.(made) ?? [])] };
}

/** Removes the status of a new object, which only the cluster sets. */
function withoutStatus(resource: Resource, object: KubeObject): KubeObject {
  if (!resource.hasStatus || object.status === undefined || takesStatusAtFirst(resource)) return object;
  const { status: _, ...rest } = object;
  return rest as KubeObject;
}

/** Metadata of a new object, with the fields that the server sets. */
function identity({ clock, random, resources }: Core, resource: Resource, given: Metadata): Metadata {
  const { name, generateName, namespace, labels, annotations, ownerReferences, finalizers } = given;
  const metadata: Record<string, unknown> = {
    name: name ?? (generateName === undefined ? undefined : generatedName(generateName, random)),
    generateName,
    namespace,
    uid: newUid(random),
    generation: resources.isCustom(resource) || countsGenerations(resource) ? 1 : undefined,
    creationTimestamp: timeText(clock.now()),
    labels,
    annotations,
    ownerReferences,
    finalizers,
  };
  for (const field of Object.keys(metadata)) if (metadata[field] === undefined) delete metadata[field];
  return metadata as unknown as Metadata;
}

/** Checks that the namespace exists and is not being deleted. */
function checkNamespace({ state }: Core, resource: Resource, { namespace, name }: Metadata): void {
  if (!resource.namespaced || namespace === undefined) return;
  const found = state.table('namespaces').get(namespace);
  if (found === undefined) throw notFound(NAMESPACES, namespace);
  if (found.metadata.deletionTimestamp === undefined) return;
  const why = `unable to create new content in namespace ${namespace} because it is being terminated`;
  const refusal = forbidden(resource, name, why);
  throw new Refusal(refusal.code, refusal.reason, refusal.message, {
    ...refusal.details,
    causes: [
      {
        reason: 'NamespaceTerminating',
        message: `namespace ${namespace} is being terminated`,
        field: 'metadata.namespace',
      },
    ],
  });
}

function taken(resource: Resource, present: KubeObject): Refusal {
  const refusal = alreadyExists(resource, present.metadata.name);
  if (present.metadata.deletionTimestamp === undefined) return refusal;
  return new Refusal(refusal.code, refusal.reason, `object is being deleted: ${refusal.message}`, refusal.details);
}
