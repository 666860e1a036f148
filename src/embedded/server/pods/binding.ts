/** `pods/NAME/binding`: assigns a pod to a node, for external schedulers. */

import { isRecord } from '../../../lib/base/index.ts';
import { asRecord, recordsIn, timeText } from '../../json.ts';
import { badRequest, conflict, notFound } from '../../status-error.ts';
import { writeOptions } from '../options.ts';
import { type ObjectRequestContext, readObject, respond, SUCCESS } from '../request.ts';

export async function bind(context: ObjectRequestContext): Promise<void> {
  const { cluster, reply, query, resource, ref } = context;
  const body = await readObject(context);
  const node = isRecord(body) && isRecord(body.target) ? body.target.name : undefined;
  if (typeof node !== 'string' || node === '') throw badRequest('target.name: Required value');
  const { dryRun } = writeOptions(query, undefined, undefined);
  const bound = cluster.objects.amend(resource, ref, (pod) => {
    const spec = asRecord(pod.spec);
    const refuse = (why: string) => conflict({ group: '', plural: 'pods/binding', kind: 'Binding' }, ref.name, why);
    if (pod.metadata.deletionTimestamp !== undefined)
      throw refuse(`pod ${ref.name} is being deleted, cannot be assigned to a host`);
    if (spec.nodeName !== undefined && spec.nodeName !== '')
      throw refuse(`pod ${ref.name} is already assigned to node "${spec.nodeName}"`);
    if (dryRun === true) return pod;
    const status = asRecord(pod.status);
    const conditions = recordsIn(status.conditions);
    const scheduled = {
      type: 'PodScheduled',
      status: 'True',
      lastProbeTime: null,
      lastTransitionTime: timeText(cluster.clock.now()),
    };
    const others = conditions.filter(({ type }) => type !== scheduled.type);
    return { ...pod, spec: { ...spec, nodeName: node }, status: { ...status, conditions: [...others, scheduled] } };
  });
  if (bound === undefined) throw notFound(resource, ref.name);
  respond(reply, SUCCESS, 201);
}
