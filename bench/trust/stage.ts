import { rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, command, condition, eventually, type KubeObject, OPERATOR } from '../../test/e2e/cluster.ts';
import { onMachine, VOLUMES } from '../replication/list-chunks.ts';
import { FLEET, MODEL, manifest, VALIDATORS } from './fleet.ts';

const NAME = 'murmuration-trust';
const SYSTEM = 'murmuration-system';

/** An image of Murmuration with the chart of the same sources. */
export interface Release {
  readonly image: string;
  readonly chart: string;
}

/** A kind cluster of three machines, which all run validators. */
export class Stage {
  readonly cluster: Cluster;
  readonly machines: readonly string[];
  readonly #helm: string;
  readonly #progress: (line: string) => void;

  private constructor(cluster: Cluster, machines: readonly string[], helm: string, progress: (line: string) => void) {
    this.cluster = cluster;
    this.machines = machines;
    this.#helm = helm;
    this.#progress = progress;
  }

  /** Creates the cluster, or reuses that of the last run with KEEP=1. */
  static async make(progress: (line: string) => void): Promise<Stage> {
    progress('creating the cluster');
    const cluster = new Cluster((await command('bash', ['tools/cluster.sh', 'create', NAME])).trim());
    const helm = (await command('bash', ['tools/get.sh', 'helm'])).trim();
    const nodes = await cluster.list('node');
    const control = 'node-role.kubernetes.io/control-plane';
    // With four validators on three machines, the loss of one machine leaves two thirds of the votes.
    await cluster.kubectl('taint', 'node', '-l', control, `${control}-`).catch(() => undefined);
    return new Stage(
      cluster,
      nodes.map(({ metadata }) => metadata.name),
      helm,
      progress,
    );
  }

  async remove(): Promise<void> {
    await command('bash', ['tools/cluster.sh', 'delete', NAME]);
  }

  progress(line: string): void {
    this.#progress(`  ${line}`);
  }

  /** Builds the image of these sources and loads it into the cluster. */
  async build(sources = '.'): Promise<Release> {
    const run = async (...args: string[]): Promise<string> =>
      (await command('bash', ['-c', 'cd "$0" && tools/image.sh "$@"', sources, ...args])).trim();
    const image = await run('tag');
    await run('build', 'murmuration', image);
    await this.load(image);
    return { image, chart: join(sources, 'charts/murmuration') };
  }

  /** The release of a commit. */
  async buildCommit(commit: string): Promise<Release> {
    const sources = await mkdtemp(join(tmpdir(), 'murmuration-'));
    // The chart is needed until the end.
    process.once('exit', () => rmSync(sources, { recursive: true, force: true }));
    await command('bash', ['-c', 'git archive "$0" | tar -x -C "$1"', commit, sources]);
    return this.build(sources);
  }

  async load(image: string): Promise<void> {
    await command('bash', ['tools/image.sh', 'load', image, NAME]);
  }

  /** Installs a release, or changes to it. */
  async install({ image, chart }: Release): Promise<void> {
    const [repository = '', tag = ''] = image.split(':');
    await command(this.#helm, [
      ...['upgrade', '--install', NAME, chart, '--namespace', SYSTEM, '--create-namespace', '--wait'],
      ...['--kubeconfig', this.cluster.kubeconfig, '--timeout', '5m'],
      ...['--set-string', `image.repository=${repository}`, '--set-string', `image.tag=${tag}`],
    ]);
  }

  async createFleet(): Promise<void> {
    await this.cluster.apply(JSON.stringify(manifest));
  }

  /** CID of the newest certified version. */
  async certified(): Promise<string | undefined> {
    return (await this.cluster.get('mdl', MODEL))?.status?.version?.cid;
  }

  /** Waits until all validators of the fleet are ready with this image, and no other change is in progress. */
  async ready(within: number, image?: string): Promise<void> {
    let logged = '';
    await eventually(
      'all validators to be ready',
      within,
      async () => {
        const [fleet, nodes, pods] = await Promise.all([this.cluster.get('vf', FLEET), this.nodes(), this.pods()]);
        const current = pods.filter((pod) => image === undefined || imageOf(pod) === image);
        const ready = nodes.filter(isReady);
        const now = `${ready.length} validators are ready, ${current.length} pods are current`;
        if (now !== logged) this.progress(now);
        logged = now;
        // Validators that were rolled back to the previous template are not updated.
        const isSettled = fleet?.status?.updatedReplicas === VALIDATORS || isRolledBack(fleet);
        return isSettled && ready.length === VALIDATORS && current.length === VALIDATORS;
      },
      2,
    );
  }

  /** Waits for this number of new certified versions. */
  async versions(count: number, within: number): Promise<void> {
    let last = await this.certified();
    for (let seen = 0; seen < count; seen += 1) {
      const before = last;
      last = await eventually('a new version to be certified', within, async () => {
        const now = await this.certified();
        return now !== before && now;
      });
    }
  }

  /** Waits until every chunk has all of its copies. */
  async replicated(within: number): Promise<void> {
    await eventually('all chunks to have their copies', within, async () => {
      const shards = await this.cluster.list('ms');
      return shards.length > 0 && shards.every((shard) => condition(shard, 'FullyReplicated').status === 'True');
    });
  }

  async node(name: string): Promise<KubeObject> {
    const node = await this.cluster.get('vn', name);
    if (node === undefined) throw new Error(`there is no ValidatorNode ${name}`);
    return node;
  }

  /** The ValidatorNodes of the fleet. */
  nodes(): Promise<readonly KubeObject[]> {
    return this.cluster.list('vn', `murmuration.dev/fleet=${FLEET}`);
  }

  /** The pods of the fleet. */
  pods(): Promise<readonly KubeObject[]> {
    return this.cluster.list('pod', `murmuration.dev/fleet=${FLEET}`);
  }

  /** Peer ids and stake keys of the fleet. */
  async keys(): Promise<string> {
    return (await this.nodes()).map(({ status }) => `${status.peerId} ${status.stake.publicKey}`).join('\n');
  }

  /** A worker with one validator of the fleet, and the name of this validator. */
  async lonely(): Promise<{ readonly machine: string; readonly validator: string }> {
    const pods = await this.pods();
    for (const machine of this.machines.filter((name) => !name.endsWith('control-plane'))) {
      const [first, ...others] = pods.filter(({ spec }) => spec.nodeName === machine);
      if (first !== undefined && others.length === 0) return { machine, validator: first.metadata.name };
    }
    throw new Error('no worker has exactly one validator');
  }

  /** The folder of a validator's volume, and its machine. */
  async volume(validator: string): Promise<{ readonly machine: string; readonly folder: string }> {
    const claim = await this.cluster.get('pvc', `${validator}-data`);
    const volume = await this.cluster.get('pv', claim?.spec.volumeName);
    const folder = volume?.spec.hostPath?.path ?? volume?.spec.local?.path;
    for (const machine of this.machines)
      if ((await onMachine(machine, `test -d ${folder} && echo yes || true`)).trim() === 'yes')
        return { machine, folder };
    throw new Error(`no machine has the volume of ${validator} in ${VOLUMES}`);
  }

  /** Pod of the active operator. */
  async leader(): Promise<string> {
    const [lease] = await this.cluster.system.list('lease');
    return lease?.spec.holderIdentity?.split('_')[0] ?? '';
  }

  operators(): Promise<readonly KubeObject[]> {
    return this.cluster.system.list('pod', OPERATOR);
  }
}

/** Whether the condition Ready of an object is true. */
export const isReady = (object: KubeObject | undefined): boolean => condition(object, 'Ready').status === 'True';

/** Whether the operator has rolled back the last upgrade of a fleet. */
export const isRolledBack = (fleet: KubeObject | undefined): boolean => fleet?.status?.upgrade?.phase === 'RolledBack';

/** Image of the validator. */
export const imageOf = ({ spec }: KubeObject): string =>
  spec.containers.find(({ name }: { name: string }) => name === 'validator')?.image ?? '';
