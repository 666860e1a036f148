import { afterEach, beforeEach, expect, it } from 'vitest';
import { ValidatorNode } from '../../../src/operator/kinds.ts';
import { fleet, has, node, type Stage, setStage, untilSettled } from './stage.ts';

/** A namespace as careful administrators set it up: PodSecurity restricted, and a quota that asks each container for a CPU limit. */
let stage: Stage;
beforeEach(async () => {
  stage = await setStage();
  const must = async (...call: Parameters<Stage['api']['call']>): Promise<void> => {
    const { code, body } = await stage.api.call(...call);
    expect(code, body.message).toBeLessThan(300);
  };
  const merge = 'application/merge-patch+json';
  const namespace = `/api/v1/namespaces/${stage.namespace}`;
  await must(
    'PATCH',
    namespace,
    { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } },
    merge,
  );
  const hard = { 'limits.cpu': '4', 'limits.memory': '4Gi', pods: '10' };
  await must('POST', `${namespace}/resourcequotas`, { metadata: { name: 'all' }, spec: { hard } });
  // The quota controller of a real cluster does this.
  const used = { 'limits.cpu': '0', 'limits.memory': '0', pods: '0' };
  await must('PATCH', `${namespace}/resourcequotas/all/status`, { status: { hard, used } }, merge);
});
afterEach(() => stage.end());

const refused = (name: string) =>
  stage.until(`${name} says Forbidden`, async () => {
    const found = await stage.get(ValidatorNode, name);
    return found !== undefined && has(found, 'Ready', 'False', 'Forbidden') ? found.status?.conditions?.[0] : undefined;
  });

it('a fleet runs under PodSecurity restricted and a quota, and validators that break them say what to change', async () => {
  const resources = { limits: { cpu: '500m', memory: '512Mi' } };
  await stage.apply(fleet('flock', 2, { resources }));
  await stage.apply(node('greedy'));
  await stage.apply(node('rude', { resources, podTemplate: { spec: { hostNetwork: true } } }));
  await untilSettled(stage, 'flock', 2);
  expect((await refused('greedy')).message).toContain('Set spec.resources.limits.cpu');
  expect((await refused('rude')).message).toMatch(/violates PodSecurity "restricted.* Correct spec.podTemplate/);
});
