import type { Scenario, Step } from './cases.ts';

type Json = Readonly<Record<string, unknown>>;

/** The request body of a step. */
export function bodyOf(
  { apiVersion, kind }: Scenario,
  { how, body }: Step,
  { namespace, name }: { readonly namespace: string; readonly name: string },
  resourceVersion?: string,
): unknown {
  if (how === 'json' || how === 'merge' || how === 'strategic') return body;
  const { metadata = {}, ...fields } = body as Json;
  const version = how === 'replace' ? { resourceVersion } : {};
  const whole = JSON.stringify({
    apiVersion,
    kind,
    metadata: { name, namespace, ...version, ...(metadata as Json) },
    ...fields,
  });
  return JSON.parse(whole.replaceAll('NAMESPACE', namespace));
}

/** Known differences between the embedded cluster and the API server, which are removed before comparing. */
const KNOWN: readonly (readonly [RegExp, string])[] = [
  // the embedded cluster adds the reason why a JSON patch failed
  [/(due to an error in our request): [^"]*/g, '$1'],
  // It lists the changed fields instead of a diff of Go values. For wrong types it names the field instead of the Go type.
  [/(cannot be handled as a \w+): (?!strict)(?:[^"\\]|\\.)*/g, '$1'],
  [/(patch: Invalid value): (?:[^"\\]|\\.)*/g, '$1'],
  [/"message":"Invalid value: (?:[^"\\]|\\.)*"(,"field":"patch")/g, '"message":""$1'],
  [/(previously negative\)|for bound claims)(\\n(?:[^"\\]|\\.)*)?/g, '$1'],
];
/** This finalizer is set by the kubelet of the embedded cluster, which does not run in this test. */
const GUARD = 'kubernetes.io/pvc-protection';

/** Removes what differs between servers, namespaces and times, such as uids. */
export function comparable(answer: unknown, namespace: string): unknown {
  const text = JSON.stringify(answer, (field, value) => {
    if (field === 'uid' || field === 'resourceVersion' || field === 'creationTimestamp') return undefined;
    if (field === 'finalizers' && Array.isArray(value) && value.includes(GUARD)) return undefined;
    if (field === 'managedFields' && Array.isArray(value)) return value.toSorted(byOwner);
    // Go encodes unset times as null
    if (value === null && /Time(stamp)?$/.test(field)) return undefined;
    return field === 'time' ? 'TIME' : value;
  });
  const named = text.replaceAll(namespace, 'NAMESPACE');
  return JSON.parse(KNOWN.reduce((said, [pattern, common]) => said.replace(pattern, common), named));
}

const ownerText = ({ manager, operation, subresource }: Json): string =>
  JSON.stringify([operation, manager, subresource]);
const byOwner = (a: Json, b: Json): number => (ownerText(a) < ownerText(b) ? -1 : 1);
