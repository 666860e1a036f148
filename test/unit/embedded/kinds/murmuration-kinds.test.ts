import { describe, expect, it } from 'vitest';
import { API_VERSION, KINDS } from '../../../../src/api/index.ts';
import { kubernetesResources, murmurationDefinitions, resourcesOf } from '../../../../src/embedded/kinds/index.ts';
import { StatusError } from '../../../../src/embedded/status-error.ts';
import { CASES, type Case } from '../../../apiserver/api/verdict.table.ts';
import { open } from '../store/cluster.ts';

const objects = await open({ resources: kubernetesResources(), resourcesOf, definitions: murmurationDefinitions() });

const refusalOf = (act: () => unknown): string | undefined => {
  try {
    act();
    return undefined;
  } catch (error) {
    if (error instanceof StatusError) return error.message;
    throw error;
  }
};

/** The embedded cluster's verdict on a document, or on the update that leads to it. */
function verdictOn(of: Case, index: number): string | undefined {
  const { plural, namespaced } = KINDS[of.kind];
  const resource = objects.resources.find('murmuration.dev', 'v1alpha1', plural);
  if (resource === undefined) throw new Error(`no ${plural}`);
  const name = of.name ?? (of.kind === 'StakeKeyReservation' ? `${index}`.padStart(64, '0') : `case-${index}`);
  const namespace = namespaced ? 'default' : '';
  const body = (spec: unknown, resourceVersion?: string) =>
    JSON.parse(JSON.stringify({ apiVersion: API_VERSION, kind: of.kind, metadata: { name, resourceVersion }, spec }));
  if (of.before === undefined) return refusalOf(() => objects.create(resource, namespace, body(of.spec)));
  const { object } = objects.create(resource, namespace, body(of.before));
  const changed = body(of.spec, object.metadata.resourceVersion);
  return refusalOf(() => objects.replace(resource, { namespace, name }, changed));
}

describe("the embedded cluster gives the API server's verdict on", () => {
  it.each(CASES.map((of, index) => [`a ${of.kind} ${of.title}`, of, index] as const))('%s', (_, of, index) => {
    const verdict = verdictOn(of, index);
    if (of.says === undefined) expect(verdict).toBeUndefined();
    else expect(verdict).toContain(of.says);
  });
});
