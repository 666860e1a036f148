import { condition, eventually, type KubeObject } from '../../test/e2e/cluster.ts';
import { onMachine } from '../replication/list-chunks.ts';
import { FLEET, PATIENT, VALIDATOR } from './fleet.ts';
import type { Scenario } from './scenario.ts';
import { isReady, type Stage } from './stage.ts';

const nodeNamed = (name: string, spec: object = {}): string =>
  JSON.stringify({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'ValidatorNode',
    metadata: { name },
    spec: { ...VALIDATOR, ...spec },
  });

async function removeNode(stage: Stage, name: string): Promise<void> {
  await stage.cluster.kubectl('delete', 'vn', name, '--timeout=180s');
}

/** Copies the volume of a validator, lets the fleet continue voting, and restores the old copy. */
export const oldVolume: Scenario = async (stage) => {
  const validator = `${FLEET}-1`;
  const { machine, folder } = await stage.volume(validator);
  const copy = `/var/${validator}.copy`;
  await onMachine(machine, `rm -rf ${copy} && cp -a ${folder} ${copy}`);
  await stage.versions(4, 120);
  // The validator must not start while its volume is changed.
  await stage.cluster.system.kubectl('scale', 'deployment', '--all', '--replicas=0');
  await stage.cluster.system.kubectl('wait', '--for=delete', 'pod', '--all', '--timeout=120s');
  await stage.cluster.kubectl('delete', 'pod', validator, '--timeout=60s');
  await onMachine(machine, `find ${folder} -mindepth 1 -delete && cp -a ${copy}/. ${folder}/ && rm -rf ${copy}`);
  await stage.cluster.system.kubectl('scale', 'deployment', '--all', '--replicas=2');
  await stage.ready(240);
  await stage.versions(4, 120);
  return `${validator} went on with a volume that lacked at least four of its votes`;
};

/** A second ValidatorNode names the stake key of a running validator, and the reservation of the key is deleted. */
export const sharedKey: Scenario = async (stage) => {
  const [owner, twin] = [`${FLEET}-2`, 'twin'];
  await stage.cluster.apply(nodeNamed(twin, { stake: { keySecretRef: { name: `${owner}-stake` } } }));
  const waits = (): Promise<unknown> =>
    eventually('the second validator to be refused', 90, async () => {
      return condition(await stage.node(twin), 'KeysReady').reason === 'KeyInUse';
    });
  await waits();
  const key = (await stage.node(owner)).status.stake.publicKey as string;
  const reservations = await stage.cluster.list('skr');
  const reservation = reservations.find(({ spec }) => spec.publicKey === key);
  if (reservation === undefined) throw new Error(`the key of ${owner} is not reserved`);
  await stage.cluster.kubectl('delete', 'skr', reservation.metadata.name);
  const next = await eventually('the key to be reserved again', 60, async () => {
    return (await stage.cluster.list('skr')).find(({ spec }) => spec.publicKey === key);
  });
  await stage.versions(2, 120);
  if (next.spec.nodeRef.name !== owner) throw new Error(`${next.spec.nodeRef.name} got the key of ${owner}`);
  if ((await stage.cluster.get('pod', twin)) !== undefined) throw new Error('both validators run with one key');
  await removeNode(stage, twin);
  return 'the second one waits with reason KeyInUse, also after the reservation was deleted by hand';
};

/** Both operators are killed when the stake key of a new validator has just been reserved. */
export const killedOperator: Scenario = async (stage) => {
  const name = 'late';
  await stage.cluster.apply(nodeNamed(name));
  const reserved = async (): Promise<readonly KubeObject[]> =>
    (await stage.cluster.list('skr')).filter(({ spec }) => spec.nodeRef.name === name);
  await eventually('the key to be reserved', 60, async () => (await reserved()).length > 0, 0.1);
  await stage.cluster.system.kubectl('delete', 'pod', '--all', '--force', '--grace-period=0');
  await eventually('the new validator to be ready', 240, async () => isReady(await stage.node(name)));
  const held = await reserved();
  const { publicKey } = (await stage.node(name)).status.stake;
  if (held.length !== 1 || held[0]?.spec.publicKey !== publicKey)
    throw new Error(`${name} uses the key ${publicKey}, and has ${held.length} reservations`);
  await stage.versions(2, 120);
  await removeNode(stage, name);
  return 'the next operator went on with the same key';
};

/** The active operator freezes until another one is active, and then resumes while a pod has to be replaced. */
export const twoOperators: Scenario = async (stage) => {
  const frozen = await stage.leader();
  const pod = (await stage.operators()).find(({ metadata }) => metadata.name === frozen);
  if (pod === undefined) throw new Error(`there is no active operator "${frozen}"`);
  const { nodeName } = pod.spec;
  const id = (pod.status.containerStatuses[0].containerID as string).replace(/^.*\/\//, '');
  const processes = `$(grep -ls ${id} /proc/[0-9]*/cgroup | cut -d/ -f3)`;
  const signal = (name: string): Promise<string> => onMachine(nodeName, `kill -${name} ${processes}`);
  const validator = `${FLEET}-0`;
  const present = async (): Promise<string | undefined> => (await stage.cluster.get('pod', validator))?.metadata.uid;
  const [keys, before] = [await stage.keys(), await present()];
  await signal('STOP');
  try {
    await eventually('the other operator to take over', 60, async () => (await stage.leader()) !== frozen);
    await stage.cluster.kubectl('delete', 'pod', validator, '--wait=false');
  } finally {
    await signal('CONT');
  }
  const successor = await eventually('the pod to be replaced', 120, async () => {
    const now = await present();
    return now !== before && now;
  });
  await stage.ready(240);
  await stage.versions(2, 120);
  if ((await present()) !== successor) throw new Error(`${validator} was replaced twice`);
  if ((await stage.keys()) !== keys) throw new Error('a validator has other keys than before');
  return 'the frozen one gave up its role, and the validator was replaced once';
};

/** Skews `Date` in a Node process. */
const wrongClock = (minutes: number): string => {
  const script =
    `const D=Date,o=${minutes * 60_000};globalThis.Date=class extends D{` +
    'constructor(...a){if(a.length)super(...a);else super(D.now()+o)}static now(){return D.now()+o}}';
  return `--import=data:text/javascript,${encodeURIComponent(script)}`;
};

/** The clock of one validator and its signer jumps ten minutes ahead, and later to ten minutes behind. */
export const wrongTime: Scenario = async (stage) => {
  const name = 'clock';
  const node = (minutes: number): string => {
    const env = [{ name: 'NODE_OPTIONS', value: minutes === 0 ? '' : wrongClock(minutes) }];
    const podTemplate = {
      spec: { initContainers: [{ name: 'signer', env }], containers: [{ ...PATIENT, env }] },
    };
    return nodeNamed(name, { podTemplate });
  };
  let before = '';
  for (const minutes of [0, 10, -10]) {
    stage.progress(`clock ${minutes} minutes off`);
    await stage.cluster.apply(node(minutes));
    const isNew = async (): Promise<boolean> => {
      const pod = await stage.cluster.get('pod', name);
      return pod !== undefined && pod.metadata.uid !== before && isReady(pod);
    };
    await eventually(`${name} to run`, 240, async () => (await isNew()) && isReady(await stage.node(name)));
    before = (await stage.cluster.get('pod', name))?.metadata.uid ?? '';
    await stage.versions(3, 240);
  }
  await removeNode(stage, name);
  return 'versions were certified with each of its clocks';
};
