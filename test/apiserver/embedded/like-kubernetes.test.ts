import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { KubeObject } from '../../../src/embedded/json.ts';
import { kubernetesResources, murmurationDefinitions, resourcesOf } from '../../../src/embedded/kinds/index.ts';
import type { Patch, WriteOptions } from '../../../src/embedded/objects.ts';
import { StatusError } from '../../../src/embedded/status-error.ts';
import { openStore, type Store } from '../../../src/embedded/store/index.ts';
import { apiServer } from '../harness.ts';
import { SCENARIOS, type Scenario, type Step } from './cases.ts';
import { bodyOf, comparable } from './compare-answers.ts';
import { SAMPLE } from './sample-kind.ts';

const api = apiServer();
const silent = { debug() {}, info() {}, warn() {}, error() {} };
let objects: Store;
let namespace: string;

beforeAll(async () => {
  namespace = await api.namespace('same');
  await api.install([SAMPLE]);
  objects = await openStore({
    resources: kubernetesResources(),
    resourcesOf,
    definitions: [...murmurationDefinitions(), SAMPLE as unknown as KubeObject],
    namespaces: [namespace],
    clock: { now: Date.now, after: () => () => {} },
    random: Math.random,
    log: silent,
  });
});
afterAll(() => api.close());

const TYPES = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
} as const;

interface Answer {
  readonly code: number;
  readonly body: { readonly metadata?: { readonly resourceVersion?: string } };
}

async function byApiServer(scenario: Scenario, step: Step, name: string, version: string | undefined): Promise<Answer> {
  const root = scenario.apiVersion.includes('/') ? `/apis/${scenario.apiVersion}` : `/api/${scenario.apiVersion}`;
  const query = new URLSearchParams({
    fieldManager: step.by ?? 'test',
    ...(step.strict === true ? { fieldValidation: 'Strict' } : {}),
    ...(step.force === undefined ? {} : { force: `${step.force}` }),
  });
  const collection = `${root}/namespaces/${namespace}/${scenario.plural}`;
  const path = `${collection}/${name}${step.subresource === undefined ? '' : `/${step.subresource}`}`;
  const body = bodyOf(scenario, step, { namespace, name }, version);
  if (step.how === 'create') return api.call('POST', `${collection}?${query}`, body);
  if (step.how === 'replace') return api.call('PUT', `${path}?${query}`, body);
  return api.call('PATCH', `${path}?${query}`, body, TYPES[step.how]);
}

const patchOf = (how: Exclude<Step['how'], 'create' | 'replace'>, body: unknown, force: boolean): Patch =>
  how === 'json' ? { type: how, operations: body } : how === 'apply' ? { type: how, body, force } : { type: how, body };

function byEmbedded(scenario: Scenario, step: Step, name: string, version: string | undefined): Answer {
  const [group = '', apiVersion = ''] = scenario.apiVersion.includes('/')
    ? scenario.apiVersion.split('/')
    : ['', scenario.apiVersion];
  const resource = objects.resources.find(group, apiVersion, scenario.plural);
  if (resource === undefined) throw new Error(`no ${scenario.plural}`);
  const options: WriteOptions = {
    fieldManager: step.by ?? 'test',
    ...(step.strict === true ? { fieldValidation: 'Strict' } : {}),
    ...(step.subresource === undefined ? {} : { subresource: step.subresource }),
  };
  const ref = { namespace, name };
  const body = bodyOf(scenario, step, { namespace, name }, version);
  try {
    const { object, created } =
      step.how === 'create'
        ? objects.create(resource, namespace, body, options)
        : step.how === 'replace'
          ? objects.replace(resource, ref, body, options)
          : objects.patch(resource, ref, patchOf(step.how, body, step.force === true), options);
    return { code: created ? 201 : 200, body: object };
  } catch (error) {
    if (error instanceof StatusError) return { code: error.code, body: error.status };
    throw error;
  }
}

describe('the embedded cluster answers as the API server does, for', () => {
  it.each(SCENARIOS.map((scenario, index) => [`a ${scenario.kind} ${scenario.title}`, scenario, index] as const))(
    '%s',
    async (_, scenario, index) => {
      let [real, own]: (string | undefined)[] = [];
      for (const [at, step] of scenario.steps.entries()) {
        const name = `scenario-${index}`;
        const expected = await byApiServer(scenario, step, name, real);
        const answer = byEmbedded(scenario, step, name, own);
        expect(comparable(answer, namespace), `step ${at + 1}`).toEqual(comparable(expected, namespace));
        real = expected.body.metadata?.resourceVersion ?? real;
        own = answer.body.metadata?.resourceVersion ?? own;
      }
    },
  );
});
