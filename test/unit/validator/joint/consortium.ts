import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type Card, quorumOf, seatsOf, votingSetOfAgreement } from '../../../../src/network/joint/index.ts';
import {
  decodeSignedCharter,
  generateIdentity,
  type Member,
  memoryCharterStore,
  type TrainingModel,
} from '../../../../src/network/membership/index.ts';
import { createOverlay, jointAddress, type Overlay, type Report } from '../../../../src/network/overlay/index.ts';
import { type Certificate, decodeVotesMessage, type VotingSet } from '../../../../src/network/trust/index.ts';
import { startValidator } from '../../../../src/validator/index.ts';
import type { World } from '../../../../src/validator/world.ts';
import { patient } from '../../../time-limits.ts';
import { silent } from '../fixtures.ts';
import { Flock } from '../flock.ts';

export const JOINT_ID = 'a'.repeat(64);
/** On an idle machine, the turns of proposers pass this many times faster. */
const SPEED = 4;

/** A monotonic clock in milliseconds, which slows down with the machine. */
export function quickClock(): () => number {
  let [read, time] = [performance.now(), 0];
  return () => {
    const now = performance.now();
    time += ((now - read) * SPEED * 1000) / patient(1000);
    read = now;
    return time;
  };
}

type Egg = Awaited<ReturnType<Flock['hatch']>>;

/** One owner. Its first validators are its seats. */
export interface Owner {
  readonly name: string;
  readonly flock: Flock;
  readonly birds: readonly [Egg, ...Egg[]];
  readonly seats: number;
  readonly isExposed: boolean;
  /** An overlay in the place of its operator, and the last report that it has got of each validator. */
  readonly operator: { readonly overlay: Overlay; readonly reports: Map<string, Report> };
}

/** Owners with real validators in this process, each with its own authority and charters. */
export class Consortium implements AsyncDisposable {
  /** Every certificate that an operator has heard of. */
  readonly certificates: (Certificate & { readonly heardBy: string })[] = [];
  /** The model in the next charters of an owner, by its name, if it has changed. */
  readonly models = new Map<string, TrainingModel>();
  /** Whether the next agreements name a chain. */
  isOnChain = false;
  readonly #model: TrainingModel;
  readonly #opened = new AsyncDisposableStack();
  #owners: readonly Owner[] = [];
  #number = 0;

  constructor(model: TrainingModel) {
    this.#model = model;
  }

  /** The seats of the present agreement. */
  get set(): VotingSet {
    return votingSetOfAgreement(this.#agreement());
  }

  /** Makes an owner with a network of its own, whose validators do not run yet. @param files the rows of each validator */
  async owner(name: string, kind: 'exposed' | 'dials', files: readonly string[], seats = 1): Promise<Owner> {
    const flock = this.#opened.use(await Flock.make());
    const birds = (await Promise.all(files.map((_, i) => flock.hatch(`flock-${name}${i}`)))) as [Egg, ...Egg[]];
    await Promise.all(birds.map(({ folder }, i) => writeFile(path.join(folder, 'own.csv'), files[i]!)));
    const overlay = await this.#overlay(flock, (await generateIdentity()).key, {});
    const reports = new Map<string, Report>();
    overlay.subscribe('reports', (report) => reports.set(report.node, report));
    overlay.subscribe('votes', (bytes) => {
      const message = decodeVotesMessage(bytes);
      if (message.kind === 'certificate') this.certificates.push({ ...message.certificate, heardBy: name });
    });
    await overlay.start();
    await flock.charter(
      birds.map(({ member }) => member),
      [],
    );
    return { name, flock, birds, seats, isExposed: kind === 'exposed', operator: { overlay, reports } };
  }

  async start({ flock, birds }: Owner, world: Partial<World> = {}, env: Record<string, string> = {}): Promise<void> {
    const release: typeof startValidator = (options) => startValidator({ ...options, env });
    await Promise.all(birds.map((bird) => flock.start(bird, { monotonic: quickClock(), ...world }, release)));
  }

  /** Gives these owners the charters of the next agreement. */
  async agree(owners: readonly Owner[]): Promise<void> {
    this.#owners = owners;
    this.#number += 1;
    for (const owner of owners) await this.charter(owner);
  }

  /** Writes the charter that the owner's operator would. Its last validator holds all shards. */
  async charter({ name, flock, birds, seats, operator }: Owner, blocked: readonly string[] = []): Promise<void> {
    const agreement = this.#agreement();
    const plain = { role: 'validator', notAfter: 0 } as const;
    const own = birds.map(({ member }) => member);
    const members: Member[] = [
      ...seatsOf(agreement).map((one) =>
        one.owner === name
          ? { ...own.find(({ peerId }) => peerId === one.peerId)!, weight: one.weight, owner: name }
          : { ...one, ...plain },
      ),
      ...own.slice(seats).map((member) => ({ ...member, weight: 0 })),
      {
        ...plain,
        peerId: operator.overlay.peerId,
        name: 'operator',
        role: 'observer',
        stakeKey: '',
        weight: 0,
        addresses: [],
      },
    ];
    const chartered = this.models.get(name) ?? this.#model;
    const { spec, uid } = chartered;
    const model = {
      ...chartered,
      spec: { ...spec, versions: { ...spec.versions, quorum: quorumOf(agreement) } },
      voting: [{ from: 0, set: this.set.digest }],
    };
    const placement = { model: uid, index: 0, of: 1, holders: [birds.at(-1)!.member.peerId] };
    const joint = { id: JOINT_ID, owner: name, number: this.#number, blocked };
    await flock.charter(members, [model], [placement], this.isOnChain ? { ...joint, isOnChain: true } : joint);
    await operator.overlay.adopt(decodeSignedCharter(await readFile(flock.charterFile)));
  }

  /** A bare overlay in the place of a seat that is stopped, with which a test sends what that owner likes. */
  async script({ flock, birds: [seat] }: Owner): Promise<Overlay> {
    const overlay = await this.#overlay(flock, seat.identity, { jointListen: jointAddress(seat.member.addresses[0]!) });
    await overlay.start();
    await overlay.adopt(decodeSignedCharter(await readFile(flock.charterFile)));
    return overlay;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#opened.disposeAsync();
  }

  async #overlay({ authority }: Flock, identity: Uint8Array, more: { jointListen?: string }): Promise<Overlay> {
    const base = { network: 'test/default', listen: [], charters: memoryCharterStore(), log: silent };
    const overlay = await createOverlay({ ...base, authority, identity, ...more });
    this.#opened.defer(() => overlay.stop());
    return overlay;
  }

  #agreement(): { readonly owners: readonly (Card & { readonly weight: number })[] } {
    return {
      owners: this.#owners.map(({ name, flock, birds, seats, isExposed }) => ({
        owner: name,
        authority: flock.authority,
        weight: 1,
        seats: birds.slice(0, seats).map(({ member }) => ({
          peerId: member.peerId,
          stakeKey: member.stakeKey,
          addresses: isExposed ? member.addresses.map(jointAddress) : [],
        })),
      })),
    };
  }
}
