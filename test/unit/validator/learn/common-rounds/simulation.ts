/** Real loops of common rounds on a virtual clock, network and disk. A round of site i raises weight i by 1, and no other. */

import { createHash } from 'node:crypto';
import { VirtualClock } from '../../../../../bench/learning/clock.ts';
import { completeSpec, TrainingSpec, WrittenSpec } from '../../../../../src/api/index.ts';
import { seeded } from '../../../../../src/lib/base/index.ts';
import type { Disk } from '../../../../../src/lib/disk/index.ts';
import type { Snapshot } from '../../../../../src/ml/learning/index.ts';
import type { RoundLie } from '../../../../../src/network/membership/index.ts';
import type { Envelope, Keys } from '../../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import type { Wanted } from '../../../../../src/validator/learn/loops/common-rounds/collectors/collection.ts';
import {
  CommonLoop,
  type CommonLoopOptions,
} from '../../../../../src/validator/learn/loops/common-rounds/common-loop.ts';
import type { Mail } from '../../../../../src/validator/learn/loops/common-rounds/protocols.ts';
import { idOf, type State } from '../../../../../src/validator/learn/loops/common-rounds/rules/state.ts';
import type { Fleet } from '../../../../../src/validator/learn/loops/common-rounds/settings.ts';
import { VolatileDisk } from '../../../network/chunks/volatile-disk.ts';

export const SITES = 8;
export const ABSENT_MS = 20_000;
const REQUEST_MS = 5_000;
const DIGEST = '0'.repeat(64);

const signatureOf = (author: string, bytes: Uint8Array): Buffer =>
  createHash('sha512').update(author).update(bytes).digest();

/** Far quicker than Ed25519. No simulated liar signs for another. */
export const keysOf = (self: string): Keys => ({
  self,
  sign: (bytes) => signatureOf(self, bytes),
  verify: (author, bytes, signature) => signatureOf(author, bytes).equals(signature),
});

export const fleetOf = (size: number): Fleet => ({
  network: 'test',
  own: Array.from({ length: size }, (_, at) => ({ peerId: `${at}`, name: `v${at}`, weight: 1 })),
  seats: undefined,
});

/** Each node belongs to the owner at its index. @param followers the indexes of those without a seat */
export function ownersOf(owners: readonly string[], followers: readonly number[] = []): (node: Node) => Fleet {
  const ownerOf = ({ peerId }: { readonly peerId: string }): string => owners[Number(peerId)]!;
  const all = fleetOf(owners.length).own;
  const seats = all.filter((_, at) => !followers.includes(at)).map((one) => ({ ...one, owner: ownerOf(one) }));
  return (node) => ({ network: 'test', seats, own: all.filter((one) => ownerOf(one) === ownerOf(node)) });
}

/** One process. Two with the same peer id are a member that tells different things to different peers. */
export class Node {
  readonly peerId: string;
  disk = new VolatileDisk();
  loop: CommonLoop | undefined;
  weights = new Float32Array(SITES);
  /** Default: a vector, which few bits leave exact. */
  shape: readonly number[] | undefined;
  rows = 100;
  step = 1;
  /** Where its learner begins. */
  first: Float32Array | undefined;
  /** What each of its rounds gives, in place of the usual step. */
  trained: Float32Array | undefined;
  /** How often its optimizer was renewed. */
  renewed = 0;
  /** The loss of weights on its rows. */
  lossOf = (weights: Float32Array): number => 1 / (1 + Math.abs(weights[Number(this.peerId)]!));
  trainMs = 100;
  isHonest = true;
  /** Changes what it sends. */
  forge: ((mail: Mail, to: string) => Mail) | undefined;
  forgePart: ((part: Uint8Array | undefined) => Uint8Array | undefined) | undefined;
  forgeItem: ((item: Uint8Array, wanted: Wanted, to: string) => Uint8Array) | undefined;
  options: Partial<CommonLoopOptions> = {};
  stop = (): void => undefined;

  constructor(peerId: string) {
    this.peerId = peerId;
  }

  get state(): State | undefined {
    return this.loop?.common?.claim?.state;
  }
}

export class Simulation {
  readonly clock = new VirtualClock();
  readonly random: () => number;
  readonly nodes: Node[];
  /** The ids of the states that honest members have settled, by group and round. */
  readonly settled = new Map<string, Set<string>>();
  /** The times at which sites have begun to train. */
  readonly begunAt: number[] = [];
  readonly errors: unknown[] = [];
  readonly #spec: TrainingSpec;
  fleet: (node: Node) => Fleet;
  isLinked = (_a: Node, _b: Node): boolean => true;
  /** Undefined if a message is lost. */
  delayMs = (): number | undefined => 5;
  /** Whether a single note is lost. */
  drops = (_note: Envelope, _to: string): boolean => false;
  highestTurn = 0;
  /** 0 lets collectors add up even the few weights of a site. */
  maxBytesToAll = Number.POSITIVE_INFINITY;
  /** Why members have given up collectors or a turn, and their other warnings. */
  readonly failures: string[] = [];
  readonly lies: { readonly lie: RoundLie; readonly finder: string }[] = [];

  constructor(size: number, { seed = 1, rounds = 4, learning = {}, versions = {} } = {}) {
    const code = { runtime: 'local', rounds, timeoutSeconds: ABSENT_MS / 1000 };
    const written = { code, versions, learning: { commonRounds: {}, pace: 'adaptive', ...learning } };
    this.#spec = TrainingSpec.parse(completeSpec(WrittenSpec.parse(written)));
    this.random = seeded(seed);
    this.fleet = () => fleetOf(size);
    this.nodes = Array.from({ length: size }, (_, at) => new Node(`${at}`));
  }

  start(...nodes: readonly Node[]): void {
    for (const node of nodes) this.#start(node);
  }

  /** Runs until a condition holds. @returns false if that takes too long */
  async until(holds: () => boolean, limitMs = 600_000): Promise<boolean> {
    const end = this.clock.now + limitMs;
    await new Promise(setImmediate);
    while (!holds() && this.clock.now < end && this.errors.length === 0) await this.clock.runUntil(this.clock.now + 20);
    if (this.errors.length > 0) throw this.errors[0];
    return holds();
  }

  /** Whether all honest members that run have the end of the run. */
  readonly isOver = (): boolean => this.nodes.every((node) => !node.isHonest || !node.loop || node.state?.isOver);

  #start(node: Node): void {
    const { clock } = this;
    const stop = new AbortController();
    const now = (): number => clock.now;
    const nothing = (): undefined => undefined;
    const loop: CommonLoop = new CommonLoop({
      ...{ ...this.#learnerOf(node, stop.signal), ...this.#networkOf(node, stop.signal) },
      model: { uid: 'model', name: 'model', generation: 1, probeSeed: 1, spec: this.#spec },
      run: { description: {}, sha256: { spec: DIGEST, data: DIGEST, validation: DIGEST } },
      ...{
        keys: keysOf(node.peerId),
        fleet: () => this.fleet(node),
        folder: '/m',
        disk: powered(node.disk, stop.signal),
      },
      ...{ sleep: clock.sleep, rest: clock.sleep, monotonic: now, now },
      ...{ newest: nothing, certify: nothing, certifiedHeight: () => 1e6, readVersion: () => Promise.reject() },
      ...{ isPaused: () => false, isSpent: () => false, isFailing: () => false, isConvicted: () => false },
      ...{
        firstAge: () => 0,
        countFrom: async () => undefined,
        rowsAge: () => 0,
        spentSteps: () => 0,
        pinsFirst: false,
      },
      ...{ onTaken: nothing, onTrained: nothing, onFinal: nothing },
      maxBytesToAll: this.maxBytesToAll,
      onCollectorsFailed: (why) => void this.failures.push(why),
      onLie: (lie) => {
        if (!('seat' in lie)) throw new Error('A double vote needs a chain.');
        this.lies.push({ lie, finder: node.peerId });
      },
      warn: (sentence) => void this.failures.push(sentence),
      onSettled: (state) => {
        const { group, turn } = loop.common!.claim!;
        const key = `${group} ${state.round}`;
        if (node.isHonest) this.settled.set(key, (this.settled.get(key) ?? new Set<string>()).add(idOf(state)));
        this.highestTurn = Math.max(this.highestTurn, turn);
      },
      ...node.options,
    });
    node.loop = loop;
    node.stop = () => {
      stop.abort();
      node.loop = undefined;
      node.disk.restart(this.random);
    };
    loop.run(stop.signal).catch((error: unknown) => stop.signal.aborted || this.errors.push(error));
  }

  #learnerOf(node: Node, signal: AbortSignal): Pick<CommonLoopOptions, 'learner' | 'update'> {
    node.weights = node.first?.slice() ?? new Float32Array(node.weights.length);
    const lossOf = (given?: Snapshot): number => node.lossOf(given!.tensors[0]!.data);
    return {
      learner: {
        snapshot: async () => ({
          age: 0,
          tensors: [{ name: 'w', shape: node.shape ?? [node.weights.length], data: node.weights.slice() }],
        }),
        load: async ({ tensors }) => node.weights.set(tensors[0]!.data),
        validate: async (given) => lossOf(given),
        score: async (given) => ({ loss: lossOf(given), accuracy: Number.NaN }),
        renewOptimizer: async () => void node.renewed++,
        saveTrained: () => Promise.reject(new Error('it has no code')),
        trainedWeights: async () =>
          new Uint8Array(
            (
              node.trained?.slice() ??
              node.weights.map((weight, at) => (`${at}` === node.peerId ? weight + node.step : weight))
            ).buffer,
          ),
      },
      update: async () => {
        this.begunAt.push(this.clock.now);
        await this.clock.sleep(node.trainMs, signal);
        return { age: 0, loss: 1, rows: node.rows };
      },
    };
  }

  #networkOf(
    node: Node,
    signal: AbortSignal,
  ): Pick<CommonLoopOptions, 'isConnected' | 'send' | 'fetchPart' | 'askCollector'> {
    const find = (peer: string): Node | undefined =>
      this.nodes.find(
        (other) => other.peerId === peer && peer !== node.peerId && other.loop && this.isLinked(node, other),
      );
    // What was sent before a crash still arrives after it.
    const travel = (): Promise<void> =>
      new Promise((resolve, reject) => {
        const delay = this.delayMs();
        this.clock.at(this.clock.now + (delay ?? 1000), delay === undefined ? () => reject('lost') : resolve);
      });
    const request = async <T>(peer: string, answer: (other: Node) => T | Promise<T>): Promise<T> => {
      const other = find(peer);
      if (other === undefined || signal.aborted) throw 'unreachable';
      await travel();
      const reply = await answer(other);
      await travel();
      return reply;
    };
    const sent = (from: Node, mail: Mail, to: string): Mail => {
      const { letter, ...rest } = from.forge?.(mail, to) ?? mail;
      return {
        ...rest,
        ...(letter && { letter: { ...letter, notes: letter.notes.filter((note) => !this.drops(note, to)) } }),
      };
    };
    return {
      isConnected: (peer) => find(peer) !== undefined,
      send: (peer, mail) =>
        request(peer, (other) =>
          sent(other, other.loop?.common?.answer(node.peerId, sent(node, mail, peer)) ?? {}, node.peerId),
        ),
      askCollector: (peer, wanted, stop) =>
        request(peer, async (other) => {
          const late = new AbortController();
          this.clock.at(this.clock.now + REQUEST_MS, () => late.abort('late'));
          const item = await other.loop?.common?.answerCollector(
            node.peerId,
            wanted,
            AbortSignal.any([stop, late.signal]),
          );
          if (other.loop === undefined) throw 'unreachable';
          return item && (other.forgeItem?.(item.slice(), wanted, node.peerId) ?? item.slice());
        }),
      fetchPart: (peer, digest, offset) =>
        request(peer, (other) =>
          (other.forgePart ?? ((part) => part))(other.loop?.common?.part(node.peerId, digest, offset)),
        ),
    };
  }
}

/** A process that has crashed begins nothing on its disk. */
const powered = (disk: Disk, signal: AbortSignal): Disk =>
  new Proxy(disk, {
    get: (target, name) =>
      signal.aborted ? () => Promise.reject(signal.reason) : Reflect.get(target, name)?.bind(target),
  });
