/** test/apiserver/kueue/pods-ready.test.ts checks what the real Kueue makes of these patches. */
import { expect, it } from 'vitest';
import type { Pod } from '../../../../src/lib/kube/index.ts';
import { strategicMerge } from '../../../../src/operator/node/children/strategic-merge.ts';
import { inPlace } from '../../../../src/operator/queue/queued-pod.ts';
import { evictionWarning, planStandings } from '../../../../src/operator/queue/standing.ts';

const ungated = { spec: { schedulingGates: null } };
const STATES: Readonly<Record<string, object>> = {
  gated: {},
  unready: ungated,
  ready: { ...ungated, status: { conditions: [{ type: 'Ready', status: 'True' }] } },
  ended: { ...ungated, status: { phase: 'Succeeded' } },
  deleted: { ...ungated, metadata: { deletionTimestamp: '2027-01-01T00:00:00Z' } },
};

/** @param text the states of the pods in groups of three places, such as `ready unready | gated` */
const podsOf = (text: string): readonly Pod[] =>
  text.split(' | ').flatMap((states, group) =>
    states.split(' ').map((state, index) => {
      const pod: Pod = {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name: `${group}-${index}` },
        spec: { containers: [] },
      };
      const place = { queue: 'gpus', group: `g${group}`, role: 'gpu', counts: { gpu: 3 } };
      return strategicMerge(inPlace(pod, place), STATES[state]) as Pod;
    }),
  );

function patched(pods: readonly Pod[]): readonly Pod[] {
  const patches = planStandings(pods).filter((action) => action.do === 'patch');
  return pods.map(
    (pod) => strategicMerge(pod, patches.find(({ key }) => key.name === pod.metadata.name)?.patch) as Pod,
  );
}

const roleAndCount = ({ metadata: { annotations = {} } }: Pod): string =>
  `${annotations['kueue.x-k8s.io/role-hash']}/${annotations['kueue.x-k8s.io/pod-group-total-count']}`;

it.each([
  ['ready ready', 'gpu/1 gpu/1', undefined],
  ['ready ready unready', 'gpu/1 gpu/1 excused/1', undefined],
  ['ready ended deleted', 'gpu/1 excused/1 excused/1', undefined],
  ['ready gated | gated gated', 'gpu/1 gpu/3 gpu/3 gpu/3', undefined],
  ['ready ready | ready unready', 'gpu/1 gpu/1 gpu/1 excused/1', undefined],
  ['ready unready', 'gpu/3 gpu/3', 'g0'],
  ['ready ready | unready', 'gpu/1 gpu/1 gpu/3', 'g1'],
])('Kueue sees the pods %s as %s, and may evict group %s', (states, seen, group) => {
  const pods = patched(podsOf(states));
  expect(pods.map(roleAndCount).join(' ')).toBe(seen);
  expect(evictionWarning(pods)?.match(/group (\w+)/)?.[1]).toBe(group);
  expect(planStandings(pods)).toEqual([]);
});

it('an excused pod is as it was created once the others are gone', () => {
  const pods = podsOf('ready ready unready');
  expect(patched(patched(pods).slice(2))).toEqual(pods.slice(2));
});
