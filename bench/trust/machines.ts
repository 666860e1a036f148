import { condition, eventually } from '../../test/e2e/cluster.ts';
import { onMachine } from '../replication/list-chunks.ts';
import { FLEET, VALIDATORS } from './fleet.ts';
import type { Scenario } from './scenario.ts';
import { isReady } from './stage.ts';

/** The kubelet of a machine stops, but its containers keep running, and a pod there is force-deleted. */
export const lostMachine: Scenario = async (stage) => {
  const { machine, validator } = await stage.lonely();
  await onMachine(machine, 'systemctl stop kubelet');
  try {
    await eventually(
      'the machine to be reported as lost',
      120,
      async () => !isReady(await stage.cluster.get('node', machine)),
    );
    await stage.cluster.kubectl('delete', 'pod', validator, '--force', '--grace-period=0');
    await eventually('the operator to say why it waits', 60, async () => {
      return condition(await stage.node(validator), 'Ready').reason === 'NodeLost';
    });
    await stage.versions(3, 120);
    if ((await stage.cluster.get('pod', validator)) !== undefined)
      throw new Error(`${validator} was started again while its old pod was still running`);
  } finally {
    await onMachine(machine, 'systemctl start kubelet');
  }
  await stage.ready(300);
  return `${validator} was started again only when its machine responded`;
};

/** An upgrade begins, and one machine loses its connection to the pods of all others. */
export const partition: Scenario = async (stage) => {
  const { machine, validator } = await stage.lonely();
  const subnet = (await stage.cluster.get('node', machine))?.spec.podCIDR as string;
  const cut = [`-s ${subnet} ! -d ${subnet}`, `-d ${subnet} ! -s ${subnet}`];
  const change = async (release: string): Promise<void> => {
    const podTemplate = { metadata: { annotations: { release } } };
    await stage.cluster.patch('vf', FLEET, { spec: { template: { spec: { podTemplate } } } });
  };
  const updated = async (): Promise<number> =>
    (await stage.pods()).filter(({ metadata }) => metadata.annotations?.release === 'next').length;
  await onMachine(machine, cut.map((rule) => `iptables -I FORWARD ${rule} -j DROP`).join(' && '));
  let during = 0;
  try {
    await eventually('the operator to notice', 90, async () => !isReady(await stage.node(validator)));
    await change('next');
    // Three of four validators are left, which is the smallest quorum.
    await stage.versions(3, 120);
    during = await updated();
  } finally {
    await onMachine(machine, cut.map((rule) => `iptables -D FORWARD ${rule} -j DROP`).join(' && '));
  }
  await eventually('the upgrade to end', 400, async () => (await updated()) === VALIDATORS, 2);
  await stage.ready(200);
  return `${during} of ${VALIDATORS} validators were updated during the partition, the others after it`;
};
