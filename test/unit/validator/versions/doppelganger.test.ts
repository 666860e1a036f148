import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../src/lib/base/random.ts';
import { VolumeFullError } from '../../../../src/lib/disk/index.ts';
import { ProtectionStore, SignerRefusedError, type Vote } from '../../../../src/network/trust/index.ts';
import { Problems } from '../../../../src/validator/problems.ts';
import { DoppelgangerProtection } from '../../../../src/validator/versions/doppelganger.ts';
import type { DoppelgangerState } from '../../../../src/validator/versions/doppelganger-state.ts';
import { CrashingDisk } from '../../network/trust/crashing-disk.ts';
import { versionCid } from '../../network/trust/fixtures.ts';
import { silent } from '../fixtures.ts';

const KEY = `02${'ab'.repeat(32)}`;
const EVERY = 500;
const DAY = 24 * 3600;

/** What is on a volume: the signer's history, and what the validator knows about it. */
class Volume {
  readonly disk: CrashingDisk = new CrashingDisk(seeded(1));
  past: DoppelgangerState | undefined;
  isFull = false;
}

/** A fleet whose age grows, and all signatures of one key in it. */
class World {
  age = 10_000;
  seconds = 100 * DAY;
  /** Whether the other validators have reported. */
  isHeard = true;
  readonly signed = new Map<number, Set<string>>();

  /**
   * Starts a signer and a validator.
   * @param since when the key may have been used first, in unix seconds
   * @param slow how many seconds their clock is behind
   */
  async start(volume: Volume, { since = 0, key = KEY, slow = 0 } = {}) {
    const now = () => (this.seconds - slow) * 1000;
    const store = await ProtectionStore.open('dir', key, { fs: volume.disk, now });
    const problems = new Problems();
    let floor = this.age + EVERY;
    const own = new DoppelgangerProtection({
      signer: {
        describe: async () => ({ publicKey: key, record: store.record, unmarked: store.unmarked }),
        history: async () => ({ publicKey: key, votes: store.history() }),
        sign: (vote, unsureUpTo) =>
          store
            .protect(vote, () => new Uint8Array(64), unsureUpTo)
            .catch((error: Error) => Promise.reject(new SignerRefusedError('DoubleVote', error.message))),
      },
      floor: {
        of: () => floor,
        reset: () => {
          floor = this.age + EVERY;
        },
      },
      file: {
        load: async () => volume.past,
        save: async (past) => {
          if (volume.isFull) throw new VolumeFullError('dir', 100);
          volume.past = past;
        },
      },
      models: () => ['digits'],
      model: () => ({ name: 'digits', everyAge: EVERY }),
      since: () => since,
      now,
      networkNow: () => (this.isHeard ? this.seconds * 1000 : undefined),
      listenHeights: 2,
      problems,
      log: silent,
    });
    return { own, store, problems };
  }

  /** Whether the validator votes at this height. */
  async vote(own: DoppelgangerProtection, age: number, version: number, voter = KEY): Promise<boolean> {
    const vote: Vote = { v: 1, network: 'n', model: 'digits', age, version: versionCid(version), voter };
    const isSigned = await own.sign(vote).then(
      () => true,
      () => false,
    );
    if (isSigned) this.signed.set(age, (this.signed.get(age) ?? new Set()).add(vote.version));
    return isSigned;
  }

  /** The fleet trains on, and the validator votes at each height. Returns the heights at which it did. */
  async live(own: DoppelgangerProtection, heights: number, version: number): Promise<readonly number[]> {
    const voted: number[] = [];
    for (let height = 0; height < heights; height++) {
      this.age += EVERY;
      this.seconds += 100;
      if (await this.vote(own, this.age, version)) voted.push(this.age);
    }
    return voted;
  }

  expectNoDoubleVote(): void {
    for (const versions of this.signed.values()) expect(versions.size).toBe(1);
  }
}

describe('the stake key of a validator', () => {
  it('says after a crash from which height it votes again, until it does', async () => {
    const world = new World();
    const volume = new Volume();
    const first = await world.start(volume, { since: world.seconds - 60 });
    await world.live(first.own, 1, 1);
    expect(first.own.votesFrom('digits')).toBeUndefined();
    const { own } = await world.start(volume);
    await own.prepare(KEY);
    expect(await world.live(own, 3, 2)).toEqual([]);
    expect(own.votesFrom('digits')).toBe(12_500);
    expect(await world.live(own, 1, 2)).toEqual([12_500]);
    expect(own.votesFrom('digits')).toBeUndefined();
  });

  it('votes at once where the operator has just made it, and after a restart', async () => {
    const world = new World();
    const volume = new Volume();
    const first = await world.start(volume, { since: world.seconds - 60 });
    expect(await world.live(first.own, 2, 1)).toHaveLength(2);
    await first.store.stop();
    world.seconds += 60;
    const second = await world.start(volume);
    expect(await world.live(second.own, 2, 2)).toHaveLength(2);
    world.expectNoDoubleVote();
  });

  it('does not vote again for an open height when its ValidatorNode is deleted and created again', async () => {
    const world = new World();
    const first = await world.start(new Volume());
    await world.live(first.own, 5, 1);
    const { age } = world;
    await first.store.stop();
    // The new ValidatorNode has a new volume and the same key. The operator marks it as a key that may be old.
    const second = await world.start(new Volume(), { since: 0 });
    expect(await world.vote(second.own, age, 2)).toBe(false);
    expect(await world.vote(second.own, age + EVERY, 2)).toBe(false);
    // It skips the height for which it may have voted, listens at two, and votes again.
    expect(await world.live(second.own, 5, 2)).toEqual([age + 4 * EVERY, age + 5 * EVERY]);
    world.expectNoDoubleVote();
  });

  it('is not taken for a new one by a validator whose clock is slow', async () => {
    const world = new World();
    const since = world.seconds;
    const first = await world.start(new Volume(), { since });
    await world.live(first.own, 9, 1);
    await first.store.stop();
    world.isHeard = false;
    const second = await world.start(new Volume(), { since, slow: 600 });
    expect(await world.vote(second.own, world.age, 2)).toBe(false);
    expect(await second.own.votedUpTo('digits', KEY)).toBeUndefined();
    world.isHeard = true;
    expect(await world.vote(second.own, world.age, 2)).toBe(false);
    expect(await world.live(second.own, 4, 2)).toHaveLength(1);
    world.expectNoDoubleVote();
  });

  it('is remembered on the volume as soon as there is room again', async () => {
    const world = new World();
    const volume = new Volume();
    volume.isFull = true;
    const { own, problems } = await world.start(volume);
    await own.prepare(KEY);
    expect(problems.list()).toMatchObject([{ reason: 'VolumeFull' }]);
    volume.isFull = false;
    await own.prepare(KEY);
    expect([problems.list(), volume.past?.publicKey]).toEqual([[], KEY]);
  });

  it('does not vote twice with a volume from an older snapshot', async () => {
    const world = new World();
    const volume = new Volume();
    const first = await world.start(volume, { since: world.seconds });
    await world.live(first.own, 5, 1);
    const snapshot = { disk: volume.disk.copy(), past: volume.past } as Volume;
    await world.live(first.own, 36, 1);
    await first.store.stop();
    const { age } = world;
    const second = await world.start(snapshot);
    for (let open = age - 3 * EVERY; open <= age + EVERY; open += EVERY)
      expect(await world.vote(second.own, open, 2)).toBe(false);
    expect(await world.live(second.own, 4, 2)).toEqual([age + 4 * EVERY]);
    // What it has learned holds after a restart too.
    await second.store.stop();
    const third = await world.start(snapshot);
    expect(await world.vote(third.own, age, 3)).toBe(false);
    expect(await world.live(third.own, 1, 3)).toHaveLength(1);
    world.expectNoDoubleVote();
  });

  it('takes its own later vote for no doppelganger, after a copy of the stopped volume was restored', async () => {
    const world = new World();
    const volume = new Volume();
    const first = await world.start(volume);
    await first.own.prepare(KEY);
    expect(await world.live(first.own, 4, 1)).toHaveLength(1);
    await first.store.stop();
    const copy = { disk: volume.disk.copy(), past: volume.past } as Volume;
    await world.live((await world.start(volume)).own, 2, 1);

    const { own, problems } = await world.start(copy);
    const heard = () => own.heard({ network: 'n', model: 'digits', age: world.age, version: versionCid(1) });
    // The newest certificate has this vote.
    await heard();
    expect(problems.list()).toEqual([]);
    expect(await world.live(own, 4, 2)).toEqual([world.age]);
    world.age += EVERY;
    await heard();
    expect(problems.list()).toMatchObject([{ reason: 'KeyUsedElsewhere' }]);
  });

  it('stops when the key votes elsewhere, says so, and listens again after a restart', async () => {
    const world = new World();
    const volume = new Volume();
    const { own, problems, store } = await world.start(volume);
    const heard = (age: number, version = 9) =>
      own.heard({ network: 'n', model: 'digits', age, version: versionCid(version) });
    await own.prepare(KEY);
    // From before the start: this may have been the same validator.
    await heard(world.age + EVERY);
    expect(problems.list()).toEqual([]);
    await heard(world.age + 2 * EVERY);
    expect(problems.list()).toMatchObject([{ reason: 'KeyUsedElsewhere', message: expect.stringContaining(KEY) }]);
    expect(await world.live(own, 9, 1)).toEqual([]);
    await store.stop();
    const next = await world.start(volume);
    await next.own.prepare(KEY);
    expect(await world.live(next.own, 4, 1)).toHaveLength(1);
  });

  it('notices a vote that its signer has not made, also when it votes already', async () => {
    const world = new World();
    const { own, problems } = await world.start(new Volume(), { since: world.seconds });
    await world.live(own, 2, 1);
    const heard = (age: number, version: number) =>
      own.heard({ network: 'n', model: 'digits', age, version: versionCid(version) });
    await heard(world.age, 1);
    await heard(world.age - EVERY, 1);
    expect(await world.live(own, 1, 1)).toHaveLength(1);
    // It may have lost votes, or another signer runs: it listens.
    await heard(world.age, 2);
    expect(await world.live(own, 2, 1)).toEqual([]);
    expect(problems.list()).toEqual([]);
    await heard(world.age, 2);
    expect(problems.list()).toMatchObject([{ reason: 'KeyUsedElsewhere' }]);
    expect(await world.live(own, 9, 1)).toEqual([]);
  });
});
