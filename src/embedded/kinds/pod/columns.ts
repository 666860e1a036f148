import type { KubeObject } from '../../json.ts';
import { isTrue, type Pod } from '../../pod.ts';
import type { Column } from '../../resource.ts';
import { ageText } from '../age.ts';
import { AGE, NAME, text, wide } from '../columns.ts';
import { stateOf } from './state.ts';

const of = (cell: (pod: Pod, now: number) => string) => (object: KubeObject, now: number) => cell(object as Pod, now);

export const podColumns: readonly Column[] = [
  NAME,
  text(
    'Ready',
    'The aggregate readiness state of this pod for accepting traffic.',
    of((pod) => {
      const { ready, containers } = stateOf(pod);
      return `${ready}/${containers}`;
    }),
  ),
  text(
    'Status',
    'The aggregate status of the containers in this pod.',
    of((pod) => stateOf(pod).status),
  ),
  text(
    'Restarts',
    'The number of times the containers in this pod have been restarted and when the last container in this pod has restarted.',
    of((pod, now) => {
      const { restarts, lastRestart } = stateOf(pod);
      return restarts === 0 || lastRestart === '' ? `${restarts}` : `${restarts} (${ageText(lastRestart, now)} ago)`;
    }),
  ),
  AGE,
  wide(
    text(
      'IP',
      'IP address of the pod.',
      of(({ status }) => status?.podIP || '<none>'),
    ),
  ),
  wide(
    text(
      'Node',
      'Node that the pod runs on.',
      of(({ spec }) => spec.nodeName || '<none>'),
    ),
  ),
  wide(
    text(
      'Nominated Node',
      'Node that the pod may get after other pods were preempted.',
      of(({ status }) => status?.nominatedNodeName || '<none>'),
    ),
  ),
  wide(
    text(
      'Readiness Gates',
      'Additional conditions that the pod waits for.',
      of(({ spec: { readinessGates = [] }, status }) =>
        readinessGates.length === 0
          ? '<none>'
          : `${readinessGates.filter(({ conditionType }) => isTrue(status?.conditions, conditionType)).length}/${readinessGates.length}`,
      ),
    ),
  ),
];
