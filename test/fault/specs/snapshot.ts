import { createHash } from 'node:crypto';
import type { TestApi } from '../../apiserver/harness.ts';
import { withoutHeartbeat } from '../../apiserver/operator/stage.ts';
import type { Any } from './cluster.ts';

const OURS = '/apis/murmuration.dev/v1alpha1';
/** Kinds that the operator reads or writes, except events. */
const OUR_KINDS = ['validatorfleets', 'validatornodes', 'models', 'modelshards'] as const;
const CORE_KINDS = ['pods', 'services', 'secrets', 'persistentvolumeclaims', 'configmaps'] as const;
export type Plural = (typeof OUR_KINDS)[number] | (typeof CORE_KINDS)[number] | 'stakekeyreservations';

/** All objects in a namespace at one time, with the reservations of its validators. */
export class Snapshot {
  readonly #objects: ReadonlyMap<Plural, readonly Any[]>;

  private constructor(objects: ReadonlyMap<Plural, readonly Any[]>) {
    this.#objects = objects;
  }

  static async take(api: TestApi, namespace: string): Promise<Snapshot> {
    const list = async (plural: Plural, path: string): Promise<[Plural, readonly Any[]]> => {
      const { code, body } = await api.call('GET', path);
      if (code !== 200) throw new Error(`GET ${path}: ${code}`);
      return [plural, body.items];
    };
    const lists = await Promise.all([
      ...OUR_KINDS.map((plural) => list(plural, `${OURS}/namespaces/${namespace}/${plural}`)),
      ...CORE_KINDS.map((plural) => list(plural, `/api/v1/namespaces/${namespace}/${plural}`)),
      list('stakekeyreservations', `${OURS}/stakekeyreservations`),
    ]);
    const objects = new Map(lists);
    const mine = objects.get('stakekeyreservations')?.filter(({ spec }) => spec.nodeRef.namespace === namespace);
    return new Snapshot(objects.set('stakekeyreservations', mine ?? []));
  }

  of(plural: Plural): readonly Any[] {
    return this.#objects.get(plural) ?? [];
  }

  get(plural: Plural, name: string): Any {
    return this.of(plural).find(({ metadata }) => metadata.name === name);
  }

  /** To detect changes. */
  versions(): ReadonlyMap<string, string> {
    return new Map(
      [...this.#objects].flatMap(([plural, objects]) =>
        objects.map((one) => [`${plural}/${one.metadata.name}`, withoutHeartbeat(one)] as const),
      ),
    );
  }

  /** Spec, labels and owners of all objects, without values that differ between equal objects, such as uids. */
  normalised(): ReadonlyMap<string, unknown> {
    const nodes = new Map(this.of('validatornodes').map(({ metadata }) => [metadata.name, metadata]));
    return new Map(
      [...this.#objects].flatMap(([plural, objects]) =>
        objects.map((object) => [nameOf(plural, object), normalised(plural, object, nodes)] as const),
      ),
    );
  }
}

/** The name of an object. For reservations that of the validator, since their own name is derived from the key. */
const nameOf = (plural: Plural, { metadata, spec }: Any): string =>
  `${plural}/${plural === 'stakekeyreservations' ? spec.nodeRef.name : metadata.name}`;

/** Fields of specs that differ between equal objects. */
const VARYING = ['nodeName', 'volumeName', 'publicKey', 'nodeRef', 'clusterIP', 'clusterIPs'];

function normalised(plural: Plural, object: Any, nodes: ReadonlyMap<string, Any>): unknown {
  const { labels, annotations, ownerReferences = [] } = object.metadata;
  const spec = Object.fromEntries(Object.entries(object.spec ?? {}).filter(([field]) => !VARYING.includes(field)));
  return {
    labels,
    owners: ownerReferences.map(({ kind, name }: Any) => `${kind}/${name}`),
    spec,
    // Charters have a counter, and volume provisioners add annotations.
    ...(plural === 'configmaps' || plural === 'persistentvolumeclaims' ? {} : { annotations }),
    ...(plural === 'secrets' ? { key: keyOf(object, nodes) } : {}),
  };
}

/** Hash of a key, if its validator exists. */
function keyOf({ metadata, data }: Any, nodes: ReadonlyMap<string, Any>): unknown {
  const node = nodes.get(metadata.labels?.['murmuration.dev/node']);
  const digest = createHash('sha256')
    .update(JSON.stringify(data ?? {}))
    .digest('hex')
    .slice(0, 12);
  return { of: node?.uid ?? 'nobody', digest };
}

/** The differences as lines, `- before` and `+ after`. Compares keys only for validators that still exist. */
export function differences(before: Snapshot, after: Snapshot): readonly string[] {
  const [was, is] = [before.normalised(), after.normalised()];
  const lines: string[] = [];
  for (const name of new Set([...was.keys(), ...is.keys()])) {
    const [old, now] = [was.get(name) as Any, is.get(name) as Any];
    if (old === undefined) lines.push(`+ ${name}`);
    else if (now === undefined) lines.push(`- ${name}`);
    else {
      if (old.key !== undefined && old.key.of !== now.key?.of) {
        old.key = undefined;
        now.key = undefined;
      }
      lines.push(...fieldDifferences(old, now, name));
    }
  }
  return lines;
}

function fieldDifferences(old: Any, now: Any, path: string): readonly string[] {
  if (JSON.stringify(old) === JSON.stringify(now)) return [];
  const isMap = (value: unknown): boolean => typeof value === 'object' && value !== null;
  if (!isMap(old) || !isMap(now)) return [`${path}: - ${JSON.stringify(old)} + ${JSON.stringify(now)}`];
  return [...new Set([...Object.keys(old), ...Object.keys(now)])].flatMap((key) =>
    fieldDifferences(old[key], now[key], `${path}.${key}`),
  );
}
