import { command, eventually } from '../../test/e2e/cluster.ts';
import type { PartName } from './figures.ts';
import { FLEET, REPLICAS } from './fleet.ts';
import { type Census, onMachine, type Volume } from './list-chunks.ts';
import type { Stage, Version } from './stage.ts';

/** An injected fault and the expected result. */
export interface Disturbance {
  /** Description. */
  readonly what: string;
  /** Size of the copies that were lost or have to be moved. */
  readonly lost: number;
  /** Expected number of copies of each chunk after the repair. */
  readonly replicas: number;
  /** The version whose chunks are counted. Default: the previous one. */
  readonly version?: Version;
  /** Cleans up for the next part. */
  readonly undo?: () => Promise<void>;
}

/** @param spared validators that must not be affected */
type Disturb = (stage: Stage, version: Version, census: Census, spared?: readonly string[]) => Promise<Disturbance>;

/** The validator with most chunks of the version. */
function fullest({ volumes }: Census, { chunks }: Version, but: readonly string[] = []): Volume {
  const held = (volume: Volume): number => chunks.filter((cid) => volume.blocks.has(cid)).length;
  const [most] = volumes
    .filter(({ validator }) => !but.includes(validator))
    .sort((a, b) => held(b) - held(a) || (a.validator < b.validator ? -1 : 1));
  if (most === undefined) throw new Error('nobody holds anything');
  return most;
}

/** All validators on the same node. */
function onSameNode(census: Census, version: Version): readonly Volume[] {
  const { machine: on } = fullest(census, version);
  return census.volumes.filter(({ machine: at }) => at === on);
}

const namesOf = (volumes: readonly Volume[]): readonly string[] => volumes.map(({ validator }) => validator);

const bytesOf = (volumes: readonly Volume[], { chunks }: Version): number =>
  volumes.flatMap(({ blocks }) => chunks.map((cid) => blocks.get(cid)?.bytes ?? 0)).reduce((a, b) => a + b, 0);

/** Deletes a pod and its volume. */
const volume: Disturb = async (stage, version, census, spared) => {
  const gone = fullest(census, version, spared);
  await stage.cluster.kubectl('delete', 'pvc', `${gone.validator}-data`, '--wait=false');
  await stage.cluster.kubectl('delete', 'pod', gone.validator, '--force', '--grace-period=0');
  return { what: `${gone.validator} lost its pod and its volume`, lost: bytesOf([gone], version), replicas: REPLICAS };
};

/** Damages all chunks of one validator. */
const rot: Disturb = async (_stage, version, census, spared) => {
  const damaged = fullest(census, version, spared);
  await flip(damaged, version);
  return {
    what: `bytes were flipped in all chunks of ${damaged.validator}`,
    lost: bytesOf([damaged], version),
    replicas: REPLICAS,
  };
};

/** Changes 16 bytes in the middle of each file, in place. */
async function flip({ machine, folder, blocks }: Volume, { chunks }: Version): Promise<void> {
  const names = chunks.filter((cid) => blocks.has(cid));
  const script = `cd ${folder} && for name in ${names.join(' ')}; do
    size=$(stat -c %s $name)
    head -c 16 /dev/urandom | dd of=$name bs=1 seek=$((size / 2)) conv=notrunc status=none
  done`;
  await onMachine(machine, script);
}

/** Causes two failures at once. @param touched validators that are affected by the first one only */
const together =
  (first: Disturb, second: Disturb, touched: (census: Census, version: Version) => readonly Volume[]): Disturb =>
  async (stage, version, census) => {
    const [one, other] = await Promise.all([
      first(stage, version, census),
      second(stage, version, census, namesOf(touched(census, version))),
    ]);
    return { ...one, what: `${one.what}, while ${other.what}`, lost: one.lost + other.lost };
  };

/** Kills a node, and restarts it after the repair. */
const machine: Disturb = async (stage, version, census) => {
  const { machine: gone } = fullest(census, version);
  const on = onSameNode(census, version);
  await command('docker', ['kill', gone]);
  return {
    what: `${gone} vanished with ${namesOf(on).join(', ')}`,
    lost: bytesOf(on, version),
    replicas: Math.min(REPLICAS, stage.validators - on.length),
    undo: async () => {
      await command('docker', ['start', gone]);
      await stage.allReady(600);
    },
  };
};

/** Drains a node with `kubectl drain`. */
const drain: Disturb = async (stage, version, census) => {
  const { machine: leaves } = fullest(census, version);
  const on = onSameNode(census, version);
  const begun = Date.now();
  const { cluster } = stage;
  await cluster.kubectl('drain', leaves, '--ignore-daemonsets', '--delete-emptydir-data', '--timeout=900s');
  return {
    what: `kubectl drain ${leaves} (${namesOf(on).join(', ')}) ended after ${Math.round((Date.now() - begun) / 1000)} s`,
    lost: bytesOf(on, version),
    replicas: Math.min(REPLICAS, stage.validators - on.length),
    undo: async () => {
      await cluster.kubectl('uncordon', leaves);
      await stage.allReady(600);
    },
  };
};

/** Size of the limited file system, MiB. */
const DISK_MIB = 400;
const LEFT_MIB = 70;

/** Fills a validator's disk before the next version is certified. */
const disk: Disturb = async (stage, version, census) => {
  const full = fullest(census, version);
  const claim = full.folder.slice(0, full.folder.indexOf('/', '/var/local-path-provisioner/'.length));
  // Mount a small file system over the volume's folder, with a copy of its content. The next pod uses it.
  await onMachine(
    full.machine,
    `cp -a ${claim} ${claim}.copy && mount -t tmpfs -o size=${DISK_MIB}m tmpfs ${claim} && cp -a ${claim}.copy/. ${claim}/ && chmod 777 ${claim}`,
  );
  await restart(stage, full.validator);
  await onMachine(
    full.machine,
    `free=$(df -m --output=avail ${claim} | tail -1) && dd if=/dev/zero of=${claim}/ballast bs=1M count=$((free - ${LEFT_MIB})) status=none`,
  );
  const next = await stage.nextVersion(version);
  return {
    what: `the disk of ${full.validator} was full when the next version was certified`,
    lost: 0,
    replicas: REPLICAS,
    version: next,
    undo: async () => {
      await onMachine(full.machine, `rm ${claim}/ballast`);
      await stage.whole(REPLICAS, 600);
      await onMachine(full.machine, `rm -rf ${claim}.copy && cp -a ${claim} ${claim}.copy && umount ${claim}`);
      await onMachine(full.machine, `rm -rf ${claim}/* && cp -a ${claim}.copy/. ${claim}/ && rm -rf ${claim}.copy`);
      await restart(stage, full.validator);
    },
  };
};

async function restart(stage: Stage, validator: string): Promise<void> {
  const before = (await stage.pod(validator))?.metadata.uid;
  await stage.cluster.kubectl('delete', 'pod', validator);
  await eventually(`${validator} to run again`, 300, async () => {
    const pod = await stage.pod(validator);
    return pod !== undefined && pod.metadata.uid !== before;
  });
  await stage.allReady(300);
}

/** Validators that exceed the number of replicas. */
const surplus = ({ volumes }: Census): readonly Volume[] =>
  volumes.filter(({ validator }) => Number(validator.split('-').at(-1)) >= REPLICAS);

/** Scales the fleet from six validators to three. */
const shrink: Disturb = async (stage, version, census) => {
  const left = REPLICAS;
  await stage.cluster.kubectl('scale', `vf/${FLEET}`, `--replicas=${left}`);
  await eventually(`${stage.validators - left} validators to go`, 900, async () => {
    return (await stage.cluster.list('vn')).length === left;
  });
  return {
    what: `the fleet was scaled from ${stage.validators} to ${left}`,
    lost: bytesOf(surplus(census), version),
    replicas: left,
    undo: async () => {
      await stage.cluster.kubectl('scale', `vf/${FLEET}`, `--replicas=${stage.validators}`);
      await stage.allReady(600);
    },
  };
};

export const DISTURBANCES: Readonly<Record<PartName, Disturb>> = {
  volume,
  rot,
  both: together(volume, rot, (census, version) => [fullest(census, version)]),
  machine,
  drain,
  disk,
  shrink,
  drainRot: together(drain, rot, onSameNode),
  shrinkVolume: together(shrink, volume, surplus),
};
