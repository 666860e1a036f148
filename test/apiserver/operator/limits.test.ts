/** LimitRanges and quotas refuse pods and volumes. Each test does what the status or the doctor advises, and that must be enough. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { findCondition, LABELS } from '../../../src/api/index.ts';
import type { Finding } from '../../../src/cli/doctor/finding.ts';
import { run } from '../../../src/cli/run.ts';
import { Pod } from '../../../src/lib/kube/index.ts';
import { Model, ValidatorFleet, ValidatorNode } from '../../../src/operator/kinds.ts';
import { patient } from '../../time-limits.ts';
import { fakeIo } from '../../unit/cli/fake-io.ts';
import { fleet, LIMIT_MS, model, type Stage, setStage, untilSettled } from './stage.ts';

const FLOOR = { type: 'Container', min: { cpu: '50m', memory: '128Mi' } };

let stage: Stage;
beforeEach(async () => {
  stage = await setStage();
});
afterEach(() => stage.end());

const limit = (item: object) =>
  stage.apply({ apiVersion: 'v1', kind: 'LimitRange', metadata: { name: 'team' }, spec: { limits: [item] } });
const change = (spec: object) =>
  stage.client.patch(ValidatorFleet, stage.key('tern'), { spec: { template: { spec } } });
const patchIn = (advice: string): object => JSON.parse(/by adding (\S+) to the spec/.exec(advice)![1]!);

const refusal = (): Promise<string> =>
  stage.until('the validator is refused', async () => {
    const ready = findCondition((await stage.get(ValidatorNode, 'tern-0')) ?? {}, 'Ready');
    return (ready?.reason === 'Forbidden' || ready?.reason === 'SpecInvalid') && ready.message;
  });

async function doctor(name: string): Promise<Finding> {
  const io = fakeIo({ env: { KUBECONFIG: stage.api.kubeconfig }, now: Date.now });
  await run(['doctor', '-n', stage.namespace, '-o', 'json'], io);
  return JSON.parse(io.written.out()).findings.find(({ check }: Finding) => check === name);
}

async function follow(spec: object, check = 'limits'): Promise<void> {
  expect(await doctor(check)).toMatchObject({ level: 'error', message: expect.stringContaining('team') });
  // A smaller storage.size is accepted once the status of the fleet has caught up with that of its validator.
  await vi.waitFor(() => change(spec), patient(LIMIT_MS));
  await untilSettled(stage, 'tern', 1);
  expect((await doctor(check)).level).toBe('ok');
}

it.each([
  ['signer', FLOOR, {}],
  ['validator and signer', { min: { memory: '1Gi' } }, {}],
  ['validator', { max: { memory: '512Mi' } }, {}],
  ['validator and signer', { maxLimitRequestRatio: { cpu: '3', memory: '1.5' } }, {}],
  ['validator', { default: { cpu: '20m' } }, {}],
  ['vllm', { max: { memory: '2Gi' } }, { vllm: { image: 'vllm:cpu', resources: { limits: { memory: '8Gi' } } } }],
])('the status makes container %s fit %j', async (names, item, spec) => {
  await limit({ type: 'Container', ...item });
  await stage.apply(fleet('tern', 1, spec));
  const message = await refusal();
  expect(message).toContain(`Give container ${names} resources`);
  expect(message).toContain('spec.template.spec of ValidatorFleet tern');
  await follow(patchIn(message));
});

it('the doctor finds a LimitRange that came after the pods, and its fix gives the signer no cloud identity', async () => {
  await stage.apply(fleet('tern', 1));
  await untilSettled(stage, 'tern', 1);
  await limit({ ...FLOOR, max: { cpu: '400m' }, maxLimitRequestRatio: { cpu: '4', memory: '2' } });
  await follow(patchIn((await doctor('limits')).fix!));
  const { metadata, spec } = (await stage.get(Pod, 'tern-0'))!;
  expect(spec?.initContainers?.[0]?.resources?.requests).toEqual({ cpu: '100m', memory: '128Mi' });
  expect(metadata.annotations?.['eks.amazonaws.com/skip-containers']).toBe('signer');
});

it.each([
  [
    { type: 'Pod', max: { memory: '800Mi' } },
    'Lower resources.limits.memory',
    { resources: { limits: { memory: '608Mi' } } },
  ],
  [{ type: 'Pod', max: { cpu: '2' } }, 'Set resources.limits.cpu', { resources: { limits: { cpu: '1' } } }],
  [{ type: 'Pod', min: { cpu: '100m' } }, 'Raise resources.requests.cpu', { resources: { requests: { cpu: '90m' } } }],
  [{ type: 'PersistentVolumeClaim', min: { storage: '2Gi' } }, 'storage.size to 2Gi', { storage: { size: '2Gi' } }],
  [
    { type: 'PersistentVolumeClaim', max: { storage: '512Mi' } },
    'storage.size to 512Mi',
    { storage: { size: '512Mi' } },
  ],
])('the status names the field for %j', async (item, advice, spec) => {
  await limit(item);
  await stage.apply(fleet('tern', 1));
  expect(await refusal()).toContain(advice);
  await follow(spec);
});

it('the status of a Model makes its training pod fit', async () => {
  const runtime = { name: 'torch', image: 'trainer:1' };
  await limit(FLOOR);
  await stage.apply(fleet('tern', 1, { runtimes: [runtime] }));
  await follow(patchIn(await refusal()));
  await stage.apply(model('own', { data: undefined, code: { runtime: 'torch' } }));
  const message = await stage.until('the training pod is refused', async () => {
    const ready = findCondition((await stage.get(Model, 'own'))!, 'Ready');
    return ready?.reason === 'Forbidden' && ready.message;
  });
  expect(message).toMatch(/container prepare .* is runtime torch/);
  await change({ runtimes: [{ ...runtime, ...patchIn(message) }] });
  const training = { namespace: stage.namespace, selector: { labels: { [LABELS.trainingModel]: 'own' } } };
  await stage.until('there is a training pod', async () => (await stage.client.list(Pod, training)).items[0]);
});

it('storage.size can be lowered to a quota that refuses the first volume', async () => {
  const hard = { 'requests.storage': '512Mi' };
  await stage.apply({ apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'team' }, spec: { hard } });
  // The quota controller of a real cluster does this.
  const path = `/api/v1/namespaces/${stage.namespace}/resourcequotas/team/status`;
  await stage.api.call(
    'PATCH',
    path,
    { status: { hard, used: { 'requests.storage': '0' } } },
    'application/merge-patch+json',
  );
  await stage.apply(fleet('tern', 1));
  expect(await refusal()).toContain('Raise the quota team, or lower spec.storage.size.');
  expect((await doctor('quotas')).fix).toContain('lower storage.size');
  await follow({ storage: { size: '512Mi' } }, 'quotas');
  await expect(change({ storage: { size: '256Mi' } })).rejects.toThrow('can grow but not shrink');
});
