import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MOUNTS } from '../../src/api/index.ts';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { condition, Home } from '../../test/scenario/cluster.ts';
import { NAME, peakRssOf } from '../models/stage.ts';
import { IMAGE_FLAGS } from '../process.ts';
import { Confinement, type Limits } from './limits.ts';

const POLL_MS = 500;
const API_VERSION = 'murmuration.dev/v1alpha1';

export interface FleetOptions extends Omit<Limits, 'folder'> {
  readonly validators: number;
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
}

/** A fleet on an embedded cluster, with its operator. Memory and disk of each validator are enforced. */
export class LimitedFleet implements AsyncDisposable {
  readonly home: Home;
  /** Of the fullest volume, sampled while waiting. */
  peakDiskBytes = 0;
  readonly #options: FleetOptions;
  readonly #limits: Limits;
  readonly #pods: readonly Confinement[];

  private constructor(home: Home, options: FleetOptions) {
    const { validators, memoryBytes, diskBytes } = options;
    this.home = home;
    this.#options = options;
    this.#limits = { folder: home.folder, memoryBytes, diskBytes };
    this.#pods = Array.from({ length: validators }, (_, at) => new Confinement(this.#limits, `${NAME}-${at}`));
  }

  static async start(options: FleetOptions): Promise<LimitedFleet> {
    await using starting = new AsyncDisposableStack();
    const fleet = starting.use(new LimitedFleet(await Home.make(), options));
    const file = join(fleet.home.folder, 'fleet.yaml');
    await writeFile(file, JSON.stringify(fleetOf(options.validators, fleet.#limits)));
    await fleet.home.done('up', '--cluster', 'embedded', '--manifest', file);
    starting.move();
    return fleet;
  }

  /** Creates the Model, and waits until it is ready. */
  async serve(spec: object): Promise<void> {
    await this.home.apply(JSON.stringify({ apiVersion: API_VERSION, kind: 'Model', metadata: { name: NAME }, spec }));
    let said = '';
    await this.until(async () => {
      const { status, reason, message } = condition(await this.home.find(Model, NAME), 'Ready');
      const wording = message.replaceAll(/\d+/g, '');
      if (wording !== said) this.#options.log(`${reason}: ${message}`);
      said = wording;
      if ((await this.home.restarts('default')) > 0) throw new Error('A validator has crashed or was killed.');
      return status === 'True';
    });
  }

  async until(isDone: () => Promise<boolean>): Promise<void> {
    for (let done = false; !done; await sleep(POLL_MS, undefined, this.#options)) {
      done = await isDone();
      this.peakDiskBytes = Math.max(this.peakDiskBytes, ...this.#pods.map((pod) => pod.usedDiskBytes));
    }
  }

  async urlOf(index: number): Promise<string> {
    return `http://${(await this.home.find(Pod, `${NAME}-${index}`))?.status?.podIP}:8080`;
  }

  diskBytesOf(index: number): number {
    return this.#pods[index]?.usedDiskBytes ?? 0;
  }

  /** Of the largest validator, with mapped files. */
  get peakMemoryBytes(): number {
    return Math.max(...this.#pods.map((process) => peakRssOf({ process })));
  }

  /** Kills a validator. It starts again with an empty volume. */
  loseVolume(index: number): void {
    const pod = this.#pods[index];
    if (pod?.pid === undefined) throw new Error(`Validator ${index} does not run.`);
    process.kill(pod.pid, 'SIGSTOP');
    pod.deleteVolume();
    process.kill(pod.pid, 'SIGKILL');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const pod of this.#pods) pod.deleteVolume();
    await this.home.remove();
    for (const pod of this.#pods) pod.deleteCgroup();
  }
}

function fleetOf(replicas: number, limits: Limits): object {
  const preload = new URL('confine-validator.ts', import.meta.url);
  preload.searchParams.set('options', JSON.stringify({ limits, state: MOUNTS.validatorState }));
  const env = [{ name: 'NODE_OPTIONS', value: [...IMAGE_FLAGS, `--import=${preload}`].join(' ') }];
  const spec = {
    resources: { requests: { cpu: '50m', memory: '256Mi' }, limits: { memory: `${limits.memoryBytes}` } },
    storage: { size: `${limits.diskBytes}` },
    podTemplate: { spec: { containers: [{ name: 'validator', env }] } },
  };
  return {
    apiVersion: API_VERSION,
    kind: 'ValidatorFleet',
    metadata: { name: NAME },
    spec: { replicas, template: { spec } },
  };
}
