import { isTrue, type Pod } from '../../pod.ts';
import type { Column } from '../../resource.ts';
import { ageText } from '../age.ts';
import { AGE, NAME, text, wide } from '../columns.ts';
import { stateOf } from './state.ts';

export const podColumns: readonly Column[] = [
  NAME,
  text<Pod>('Ready', 'The aggregate readiness state of this pod for accepting traffic.', (pod) => {
    const { ready, containers } = stateOf(pod);
    return `${ready}/${containers}`;
  }),
  text<Pod>('Status', 'The aggregate status of the containers in this pod.', (pod) => stateOf(pod).status),
  text<Pod>(
    'Restarts',
    'The number of times the containers in this pod have been restarted and when the last container in this pod has restarted.',
    (pod, now) => {
      const { restarts, lastRestart } = stateOf(pod);
      return restarts === 0 || lastRestart === '' ? `${restarts}` : `${restarts} (${ageText(lastRestart, now)} ago)`;
    },
  ),
  AGE,
  wide(text<Pod>('IP', 'IP address of the pod.', ({ status }) => status?.podIP || '<none>')),
  wide(text<Pod>('Node', 'Node that the pod runs on.', ({ spec }) => spec.nodeName || '<none>')),
  wide(
    text<Pod>(
      'Nominated Node',
      'Node that the pod may get after other pods were preempted.',
      ({ status }) => status?.nominatedNodeName || '<none>',
    ),
  ),
  wide(
    text<Pod>(
      'Readiness Gates',
      'Additional conditions that the pod waits for.',
      ({ spec: { readinessGates = [] }, status }) =>
        readinessGates.length === 0
          ? '<none>'
          : `${readinessGates.filter(({ conditionType }) => isTrue(status?.conditions, conditionType)).length}/${readinessGates.length}`,
    ),
  ),
];
