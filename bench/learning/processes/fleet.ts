import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CheckpointStore, type Snapshot } from '../../../src/learning/index.ts';
import {
  type CharterModel,
  encodeSignedCharter,
  generateIdentity,
  type Member,
  signCharter,
} from '../../../src/overlay/index.ts';
import { generateStakeKey, publicKeyOf } from '../../../src/trust/index.ts';
import { samplesOf, sum } from '../../operator/parse-metrics.ts';
import type { Count, ValidatorConfig } from './messages.ts';
import type { CpuTime } from './outcome.ts';
import { ValidatorProcess } from './process.ts';
import { type Recording, readRecording } from './recording.ts';

const LOOK_MILLISECONDS = 500;
/** Time for pending messages after the last validator has finished. */
const LAST_SENDS_MILLISECONDS = 1000;

export interface FleetOptions {
  readonly validators: number;
  readonly model: CharterModel;
  /** Whether each validator has its own network, with all the data and without peers. */
  readonly isLone?: boolean;
  /** The updates after which the weights of a validator are recorded. */
  readonly recorded?: (validator: number) => readonly number[];
  /** Folder for this fleet only. */
  readonly folder: string;
  readonly mounts: string;
  /** Stops the processes, and rejects pending calls. */
  readonly signal: AbortSignal;
}

interface Bird {
  readonly process: ValidatorProcess;
  readonly folder: string;
  readonly url: string;
}

/** Validators in separate processes on this machine, connected over loopback. */
export class Fleet implements AsyncDisposable {
  readonly #options: FleetOptions;
  readonly #processes: ValidatorProcess[] = [];
  #birds: readonly Bird[] = [];

  private constructor(options: FleetOptions) {
    this.#options = options;
  }

  /** Starts the validators. Resolves when all have loaded their data and are connected. */
  static async start(options: FleetOptions): Promise<Fleet> {
    const fleet = new Fleet(options);
    try {
      await fleet.#start();
      return fleet;
    } catch (error) {
      await fleet.stop();
      throw error;
    }
  }

  /** Lets all train until this total number of updates. */
  go(updates?: number): void {
    for (const { process } of this.#birds) process.tell(updates === undefined ? { do: 'go' } : { do: 'go', updates });
  }

  /** Resolves when all have finished their updates. */
  held(): Promise<readonly Count[]> {
    return this.#each(({ process }) => process.next('held'));
  }

  counts(): Promise<readonly Count[]> {
    return this.#each(async ({ process }) => {
      process.tell({ do: 'count' });
      return process.next('counted');
    });
  }

  /** Total bytes of models sent so far. */
  async sentBytes(): Promise<number> {
    await sleep(LAST_SENDS_MILLISECONDS, undefined, { signal: this.#options.signal });
    const each = await this.#each(async ({ url }) => {
      const sent = samplesOf(await read(`${url}/metrics`), 'murmuration_exchange_bytes_total');
      return sum(sent.filter(({ labels }) => labels.direction === 'out'));
    });
    return each.reduce((total, bytes) => total + bytes, 0);
  }

  /** Total CPU time, from the Prometheus metrics of the validators. */
  async cpuTime(): Promise<CpuTime> {
    const texts = await this.#each(({ url }) => read(`${url}/metrics`));
    const training = texts.flatMap((text) => samplesOf(text, 'murmuration_learner_cpu_seconds_total'));
    return {
      all: sum(texts.flatMap((text) => samplesOf(text, 'process_cpu_seconds_total'))),
      training: sum(training.filter(({ labels }) => labels.operation === 'update')),
    };
  }

  /** Stops the processes as pods are stopped. */
  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((process) => process.stop()));
  }

  /** The checkpoints that the validators saved when they were stopped. */
  snapshots(): Promise<readonly Snapshot[]> {
    const { uid } = this.#options.model;
    return Promise.all(
      this.#birds.map(async ({ folder, process }) => {
        const saved = await new CheckpointStore(join(folder, 'state', 'models', uid)).load();
        if (saved === undefined) throw new Error(`${process.name} left no checkpoint in ${folder}`);
        return saved;
      }),
    );
  }

  /** What the validators recorded until they were stopped. */
  recordings(): readonly Recording[] {
    return this.#birds.map(({ folder }) => readRecording(folder));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  async #start(): Promise<void> {
    const { validators, model, isLone = false, folder, mounts } = this.#options;
    const authority = await generateIdentity();
    const hatched = await Promise.all(
      Array.from({ length: validators }, async (_, at) => {
        const name = `flock-${at}`;
        const home = join(folder, name);
        const [identity, stake] = [await generateIdentity(), generateStakeKey()];
        mkdirSync(home, { recursive: true });
        writeFileSync(join(home, 'identity.key'), identity.key);
        writeFileSync(join(home, 'stake.key'), stake);
        const config: ValidatorConfig = {
          name,
          network: isLone ? `bench/lone-${at}` : 'bench/flock',
          authority: authority.peerId,
          folder: home,
          charter: join(isLone ? home : folder, 'charter.bin'),
          mounts,
          recorded: this.#options.recorded?.(at),
        };
        const member = { peerId: identity.peerId, name, stakeKey: publicKeyOf(stake), weight: 1, notAfter: 0 };
        return { config, member: { ...member, role: 'validator' as const } };
      }),
    );
    this.#processes.push(...hatched.map(({ config }) => new ValidatorProcess(config)));
    const up = await this.#within(Promise.all(this.#processes.map((process) => process.next('up'))));
    this.#birds = up.map(({ url }, at) => {
      const [process, one] = [this.#processes[at], hatched[at]];
      if (process === undefined || one === undefined) throw new RangeError(`there is no validator ${at}`);
      return { process, folder: one.config.folder, url };
    });
    const members = hatched.map(({ member }, at): Member => ({ ...member, addresses: up[at]?.addresses ?? [] }));
    for (const [at, { config }] of (isLone ? hatched : hatched.slice(0, 1)).entries()) {
      const { network, charter } = config;
      const of = isLone ? members.slice(at, at + 1) : members;
      const issuedAt = Math.floor(Date.now() / 1000);
      const signed = await signCharter(
        { network, seq: 1, issuedAt, members: of, models: [model], placements: [] },
        authority.key,
      );
      writeFileSync(charter, encodeSignedCharter(signed));
    }
    await this.held();
    const others = isLone ? 0 : validators - 1;
    await this.#each(async ({ url }) => {
      while (sum(samplesOf(await read(`${url}/metrics`), 'murmuration_peers_count')) < others)
        await sleep(LOOK_MILLISECONDS, undefined, { signal: this.#options.signal });
    });
  }

  #each<T>(ask: (bird: Bird) => Promise<T>): Promise<readonly T[]> {
    return this.#within(Promise.all(this.#birds.map(ask)));
  }

  /** Rejects if the signal is aborted before. */
  async #within<T>(promise: Promise<T>): Promise<T> {
    const { signal } = this.#options;
    const late = Promise.withResolvers<never>();
    const end = () => late.reject(signal.reason);
    signal.addEventListener('abort', end, { once: true });
    if (signal.aborted) end();
    return Promise.race([promise, late.promise]).finally(() => signal.removeEventListener('abort', end));
  }
}

async function read(url: string): Promise<string> {
  return (await fetch(url)).text();
}
