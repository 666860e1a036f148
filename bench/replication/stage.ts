import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, command, condition, eventually, type KubeObject } from '../../test/e2e/cluster.ts';
import { FLEET, IDLE_WAIT_MS, MODEL, manifest, REPLICAS, TRAINING_WAIT_MS } from './fleet.ts';
import { type Census, copies, countDamaged, readManifest, takeCensus } from './list-chunks.ts';

const NAME = 'murmuration-replication';
/** Time limit for each operation in seconds. */
export const WITHIN = 1_800;
/** Time in which validators with similar ages agree on a version, in seconds. */
const AGREE_SECONDS = 120;
/** A number of updates between versions that is never reached. */
const NEVER = 100_000;
const root = join(import.meta.dirname, '..', '..');

/** A certified version and its chunks. */
export interface Version {
  readonly cid: string;
  readonly age: number;
  readonly chunks: readonly string[];
  readonly bytes: number;
}

/** A kind cluster with two workers, and a fleet that has certified a version and stopped training. */
export class Stage {
  readonly cluster: Cluster;
  readonly validators: number;
  /** Names of the nodes, which are containers. */
  readonly machines: readonly string[];
  readonly #progress: (line: string) => void;

  private constructor(
    cluster: Cluster,
    validators: number,
    machines: readonly string[],
    progress: (line: string) => void,
  ) {
    this.cluster = cluster;
    this.validators = validators;
    this.machines = machines;
    this.#progress = progress;
  }

  /** Creates everything, or reuses the cluster of the last run with KEEP=1. */
  static async make(mib: number, validators: number, progress: (line: string) => void): Promise<Stage> {
    const file = join(tmpdir(), `${NAME}.yaml`);
    const documents = manifest(mib, validators).map((one) => JSON.stringify(one));
    await writeFile(file, documents.join('\n---\n'));
    await command('npx', ['tsc', '-p', 'tsconfig.build.json']);
    progress('creating the cluster and the fleet');
    const up = ['dist/cli/main.js', 'up', '--cluster', 'kind', '--name', NAME, '--manifest', file, '--timeout', '20m'];
    await command(process.execPath, up);
    const kubeconfig = (await command('bash', ['tools/cluster.sh', 'create', NAME])).trim();
    const cluster = new Cluster(kubeconfig);
    const machines = (await cluster.list('node'))
      .filter(({ metadata }) => metadata.labels?.['node-role.kubernetes.io/control-plane'] === undefined)
      .map(({ metadata }) => metadata.name);
    const stage = new Stage(cluster, validators, machines, progress);
    await stage.#certify(0);
    await stage.whole(REPLICAS, WITHIN);
    return stage;
  }

  async remove(): Promise<void> {
    await command(process.execPath, [join(root, 'dist/cli/main.js'), 'down', '--yes', '--name', NAME]);
  }

  async #certified(): Promise<{ readonly cid: string; readonly age: number } | undefined> {
    return (await this.cluster.get('mdl', MODEL))?.status?.version;
  }

  /** Starts or stops training, and with it the certification of new versions. */
  async #learn(isWanted: boolean): Promise<void> {
    const waitMilliseconds = isWanted ? TRAINING_WAIT_MS : IDLE_WAIT_MS;
    await this.cluster.patch('mdl', MODEL, { spec: { learning: { waitMilliseconds } } });
  }

  census(): Promise<Census> {
    return takeCensus(this.cluster, this.machines);
  }

  /** The newest certified version according to the operator. */
  async version(): Promise<Version> {
    const certified = await this.#certified();
    if (certified === undefined) throw new Error('no version is certified');
    const { chunks, bytes } = await readManifest(certified.cid, await this.census());
    return { ...certified, chunks: [...new Set(chunks.map(String))], bytes };
  }

  /** Waits for the next version to be certified, and for learning to stop. */
  async nextVersion(after: Version): Promise<Version> {
    await this.#certify(after.age);
    return this.version();
  }

  /**
   * Trains until the models of all validators are older than `age`, stops training, and waits until they certify a
   * version. If their ages differ too much they may not agree; then they train a little longer.
   */
  async #certify(age: number): Promise<void> {
    await this.#every(1);
    const isCertified = async (): Promise<boolean> => ((await this.#certified())?.age ?? 0) > age;
    const end = performance.now() + WITHIN * 1000;
    for (let past = age; !(await isCertified()); past += 1) {
      if (performance.now() > end) throw new Error(`no version is certified after ${WITHIN} s`);
      await this.#learn(true);
      this.#progress(`waiting until all are older than ${past} updates`);
      const older = async (): Promise<boolean> => {
        const nodes = await this.cluster.list('vn');
        return nodes.length > 0 && nodes.every(({ status }) => (status?.updates ?? 0) > past);
      };
      await eventually('every validator to learn', WITHIN, older, 2);
      await this.#learn(false);
      this.#progress('waiting for a version to be certified');
      await eventually('a version to be certified', AGREE_SECONDS, isCertified, 2).catch(() => undefined);
    }
    await this.#learn(false); // A killed run may have left training enabled. Restarted validators do one update, which must not lead to a new version.
    await this.#every(NEVER);
  }

  async #every(everyAge: number): Promise<void> {
    await this.cluster.patch('mdl', MODEL, { spec: { versions: { everyAge } } });
  }

  pod(validator: string): Promise<KubeObject | undefined> {
    return this.cluster.get('pod', validator);
  }

  /** Waits until all validators are ready and none is being replaced. @param within time limit in seconds */
  async allReady(within: number): Promise<void> {
    await eventually(`${this.validators} validators to be ready`, within, async () => {
      const [nodes, fleet] = await Promise.all([this.cluster.list('vn'), this.cluster.get('vf', FLEET)]);
      return (
        nodes.length === this.validators &&
        nodes.every((node) => condition(node, 'Ready').status === 'True') &&
        fleet?.status?.updatedReplicas === this.validators
      );
    });
  }

  /**
   * Waits until every chunk of the newest version has the required number of undamaged copies, and the operator reports that.
   * @param within time limit in seconds
   */
  async whole(replicas: number, within: number): Promise<Version> {
    let [said, least] = ['nothing yet', 0];
    return eventually(
      `${replicas} live copies of every chunk`,
      within,
      async () => {
        const [version, census, shards] = await Promise.all([this.version(), this.census(), this.cluster.list('ms')]);
        least = Math.min(...copies(version.chunks, census));
        const available = shards.map(({ status }) => status?.availableReplicas ?? 0);
        const now = `at least ${least} copies on disks, shards ${available.join(' ')} of ${replicas}`;
        if (now !== said) this.#progress(`  ${now}`);
        said = now;
        const isRight = shards.every(
          ({ status }, at) =>
            (available[at] ?? 0) >= replicas && status.versionCid === version.cid && status.repair === undefined,
        );
        if (!isRight || least < replicas) return undefined;
        return (await countDamaged(new Set(version.chunks), census)) === 0 ? version : undefined;
      },
      2,
    );
  }
}
