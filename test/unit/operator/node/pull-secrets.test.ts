import { expect, it } from 'vitest';
import type { ValidatorNode } from '../../../../src/api/index.ts';
import type { Pod } from '../../../../src/lib/kube/index.ts';
import { buildPod } from '../../../../src/operator/node/children/pod.ts';
import { lacksPullSecret } from '../../../../src/operator/node/children/pull-secrets.ts';
import { planNode } from '../../../../src/operator/node/plan.ts';
import { podHashOf } from '../../../../src/operator/objects/pod.ts';
import { Cluster, nodeOf, SETTING } from '../cluster.ts';

const node = (spec: object = {}): ValidatorNode => new Cluster().put(nodeOf('solo', spec)) as unknown as ValidatorNode;
const pullSecrets = ['registry'];
const failing = (pod: Pod, reason = 'ImagePullBackOff'): Pod =>
  ({
    ...pod,
    status: { containerStatuses: [{ name: 'validator', state: { waiting: { reason } } }] },
  }) as unknown as Pod;

it("adds the operator's pull secrets to those of the spec, each once", () => {
  const pod = buildPod(node({ imagePullSecrets: [{ name: 'own' }, { name: 'registry' }] }), {
    ...SETTING,
    pullSecrets,
  });
  expect(pod.spec?.imagePullSecrets).toEqual([{ name: 'own' }, { name: 'registry' }]);
  expect(buildPod(node(), { ...SETTING, pullSecrets }).spec?.imagePullSecrets).toEqual([{ name: 'registry' }]);
});

it('replaces no running pod when the setting changes, only one that cannot pull its image', () => {
  const before = buildPod(node(), SETTING);
  const after = buildPod(node(), { ...SETTING, pullSecrets });
  expect(podHashOf(after)).toBe(podHashOf(before));
  expect(lacksPullSecret(before, pullSecrets)).toBe(false);
  expect(lacksPullSecret(failing(before), pullSecrets)).toBe(true);
  expect(lacksPullSecret(failing(before, 'CrashLoopBackOff'), pullSecrets)).toBe(false);
  expect(lacksPullSecret(failing(after), pullSecrets)).toBe(false);
});

it('a validator that waits for its image gets a new pod with the pull secret', () => {
  const cluster = new Cluster();
  cluster.put(nodeOf('solo'));
  const pass = (): readonly string[] => {
    const actions = planNode(cluster.nodeWorld('solo')!);
    for (const action of actions) cluster.perform(action, () => cluster.writeNodeStatus('solo'));
    if (actions.length === 0) cluster.writeNodeStatus('solo');
    return actions.map(({ do: act }) => act);
  };
  for (let round = 0; round < 10 && cluster.get('Pod', 'solo') === undefined; round++) pass();
  cluster.put(failing(cluster.get<Pod>('Pod', 'solo')!) as never);
  expect(pass()).toEqual([]);
  cluster.setting = { ...SETTING, pullSecrets };
  expect(pass()).toEqual(['delete']);
});
