import { expect, it } from 'vitest';
import type { ValidatorNode } from '../../../../src/api/index.ts';
import { buildPod } from '../../../../src/operator/node/children/pod.ts';
import { podHashOf } from '../../../../src/operator/objects/pod.ts';
import { Cluster, nodeOf, SETTING } from '../cluster.ts';

const node = (spec: object = {}): ValidatorNode => new Cluster().put(nodeOf('solo', spec)) as unknown as ValidatorNode;
const openshift = { ...SETTING, clusterUserIds: true };

it('leaves user and group ids to the cluster if it assigns them, and replaces no running pod for it', () => {
  const pod = buildPod(node(), openshift);
  expect(pod.spec?.securityContext).toEqual({
    runAsNonRoot: true,
    fsGroupChangePolicy: 'OnRootMismatch',
    seccompProfile: { type: 'RuntimeDefault' },
  });
  expect(podHashOf(pod)).toBe(podHashOf(buildPod(node(), SETTING)));
});

it('keeps the ids that the pod template of a user names', () => {
  const podTemplate = { spec: { securityContext: { runAsUser: 1_000_680_000 } } };
  expect(buildPod(node({ podTemplate }), openshift).spec?.securityContext).toMatchObject({
    runAsNonRoot: true,
    runAsUser: 1_000_680_000,
  });
});
