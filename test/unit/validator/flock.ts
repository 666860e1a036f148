import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pino } from 'pino';
import { TrainingSpec } from '../../../src/api/index.ts';
import {
  type Charter,
  type CharterModel,
  encodeSignedCharter,
  generateIdentity,
  type JointCharter,
  type Member,
  type Placement,
  signCharter,
  type TrainingModel,
} from '../../../src/network/membership/index.ts';
import {
  generateStakeKey,
  publicKeyOf,
  type Signer,
  type SignerOptions,
  startSigner,
} from '../../../src/network/trust/index.ts';
import { type RunningValidator, startValidator } from '../../../src/validator/index.ts';
import type { World } from '../../../src/validator/world.ts';
import { freePort } from '../../free-port.ts';
import { limit } from '../../time-limits.ts';

export const NETWORK = 'test/default';

export interface Bird {
  readonly name: string;
  readonly folder: string;
  readonly identity: Uint8Array;
  readonly member: Member;
  readonly stop: AbortController;
  readonly running: RunningValidator;
  readonly signer: Signer;
}

/** Validators and their signers in this process, over real TCP and real files, with charters signed by a real authority. */
export class Flock implements AsyncDisposable {
  readonly #folder: string;
  readonly #authority: { readonly key: Uint8Array; readonly peerId: string };
  /** Where the charter is mounted. */
  readonly charterFile: string;
  readonly birds = new Map<string, Bird>();
  /** Further options of the signers that start from now on. */
  signerOptions: (name: string) => Partial<SignerOptions> = () => ({});
  /** For the next charters. */
  chain: Charter['chain'];
  #seq = 0;

  private constructor(folder: string, authority: { readonly key: Uint8Array; readonly peerId: string }) {
    this.#folder = folder;
    this.#authority = authority;
    this.charterFile = path.join(folder, 'charter.bin');
  }

  /** Peer id of who signs its charters. */
  get authority(): string {
    return this.#authority.peerId;
  }

  static async make(): Promise<Flock> {
    return new Flock(await mkdtemp(path.join(tmpdir(), 'flock-')), await generateIdentity());
  }

  /** Makes keys and a member entry; it runs after `start`. As a seat it listens on `jointAddress` of its address too. */
  async hatch(name: string): Promise<Omit<Bird, 'running' | 'signer' | 'stop'>> {
    const folder = path.join(this.#folder, name);
    const { key, peerId } = await generateIdentity();
    const stake = generateStakeKey();
    await mkdir(folder, { recursive: true });
    await writeFile(path.join(folder, 'identity.key'), key);
    await writeFile(path.join(folder, 'stake.key'), stake);
    const port = await freePort();
    const member: Member = {
      peerId,
      name,
      stakeKey: publicKeyOf(stake),
      weight: 1,
      role: 'validator',
      notAfter: 0,
      addresses: [`/ip4/127.0.0.1/tcp/${port}`],
    };
    return { name, folder, identity: key, member };
  }

  /** Starts a validator, or starts it again where it was stopped. @param release the code that it runs */
  async start(
    bird: Omit<Bird, 'running' | 'signer' | 'stop'>,
    world: Partial<World> = {},
    release = startValidator,
  ): Promise<Bird> {
    const stop = new AbortController();
    const log = pino({ level: process.env.LOG_LEVEL ?? 'silent' }).child({ node: bird.name });
    const socket = path.join(bird.folder, 'signer.sock');
    const ownData = path.join(bird.folder, 'own.csv');
    const signer = await startSigner({
      keyFile: path.join(bird.folder, 'stake.key'),
      socket,
      protectionDir: path.join(bird.folder, 'protection'),
      // biome-ignore lint/suspicious/noExplicitAny: fastify's logger type
      log: log as any,
      signal: stop.signal,
      ...this.signerOptions(bird.name),
    });
    const running = await release({
      name: bird.name,
      network: NETWORK,
      authority: this.#authority.peerId,
      identity: path.join(bird.folder, 'identity.key'),
      charter: this.charterFile,
      stateDir: path.join(bird.folder, 'state'),
      signer: socket,
      listen: bird.member.addresses[0]!,
      http: '127.0.0.1:0',
      blocks: '127.0.0.1:0',
      mounts: path.join(bird.folder, 'mounts'),
      ...(existsSync(ownData) ? { ownData } : {}),
      log,
      signal: stop.signal,
      world,
    });
    const started = { ...bird, stop, running, signer };
    this.birds.set(bird.name, started);
    return started;
  }

  async stop(name: string): Promise<void> {
    const bird = this.birds.get(name);
    bird?.stop.abort();
    await bird?.running.stopped;
    await bird?.signer.closed; // it marks the end of its record, as in a pod
    this.birds.delete(name);
  }

  /** Signs and mounts the next charter. */
  async charter(
    members: readonly Member[],
    models: readonly CharterModel[],
    placements: readonly Placement[] = [],
    joint?: JointCharter,
  ): Promise<void> {
    const charter: Charter = {
      network: NETWORK,
      seq: ++this.#seq,
      issuedAt: Math.floor(Date.now() / 1000),
      members,
      models,
      placements,
      ...(joint && { joint }),
      ...(this.chain && { chain: this.chain }),
    };
    await writeFile(this.charterFile, encodeSignedCharter(await signCharter(charter, this.#authority.key)));
  }

  // biome-ignore lint/suspicious/noExplicitAny: a status is looked at from many sides
  async status(name: string): Promise<any> {
    return (await fetch(`${this.birds.get(name)?.running.url}/status`)).json();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.birds.keys()].map((name) => this.stop(name)));
    await rm(this.#folder, { recursive: true, force: true });
  }
}

/** The bundled digits with small chunks and frequent versions. */
export function digits(overrides: Record<string, unknown> = {}): TrainingModel {
  return {
    uid: 'b8a7c0de-0000-4000-8000-000000000001',
    name: 'digits',
    generation: 1,
    probeSeed: 7,
    spec: TrainingSpec.parse({
      network: 'default',
      data: { source: { builtin: 'digits' }, classes: 10, scale: '16' },
      learning: { waitMilliseconds: 50 },
      versions: { everyAge: 200, minimumVoters: 3 },
      shards: { chunkBytes: 2048 },
      ...overrides,
    }),
  };
}

/** Waits until `look` is satisfied and gives what it saw; longer on a slow machine. */
export async function eventually<T>(what: string, seconds: number, look: () => Promise<T | undefined>): Promise<T> {
  const isOver = limit(seconds * 1000);
  for (;;) {
    const seen = await look();
    if (seen !== undefined) return seen;
    if (isOver()) throw new Error(`waited ${seconds} s for ${what}, in vain`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}
