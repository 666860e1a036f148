import { createHash } from 'node:crypto';
import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/random.ts';
import {
  DoubleVoteError,
  type Intent,
  ProtectionCorruptError,
  type ProtectionDisk,
  ProtectionStore,
  ProtectionTakenError,
  TooFarError,
} from '../../../../../src/network/trust/index.ts';
import { CrashingDisk, PowerLossError } from '../crashing-disk.ts';
import { folder, key, versionCid } from '../fixtures.ts';

const { publicKey } = key(1);
const intent = (age: number, version: number, model = 'm'): Intent => ({
  network: 'n',
  model,
  age,
  version: versionCid(version),
});
const sign = (wanted: Intent) => () => `${wanted.model}/${wanted.age}/${wanted.version}`;

/** Fails when two different votes of one model and age are among the signatures. */
function expectNoDoubleVote(signatures: readonly string[]): void {
  const heights = new Set(signatures.map((signature) => signature.slice(0, signature.lastIndexOf('/'))));
  expect(new Set(signatures).size).toBe(heights.size);
}

/** A snapshot of a folder. */
async function copyOf(dir: string): Promise<string> {
  const copy = await folder();
  await cp(dir, copy, { recursive: true });
  return copy;
}

/** Where a test holds somebody up. */
class Gate {
  readonly #reached = Promise.withResolvers<void>();
  #passage: PromiseWithResolvers<void> | undefined;

  get reached(): Promise<void> {
    return this.#reached.promise;
  }

  shut(): void {
    this.#passage = Promise.withResolvers();
  }

  open(): void {
    this.#passage?.resolve();
  }

  async pass(): Promise<void> {
    if (this.#passage === undefined) return;
    this.#reached.resolve();
    await this.#passage.promise;
  }
}

/** A disk as one of its users sees it, who can be held up before making a file or writing to it. */
function gated(
  disk: ProtectionDisk,
  gates: { readonly beforeCreate?: Gate; readonly beforeWrite?: Gate },
): ProtectionDisk {
  return {
    mkdir: (path, options) => disk.mkdir(path, options),
    readdir: (path) => disk.readdir(path),
    readFile: (path) => disk.readFile(path),
    unlink: (path) => disk.unlink(path),
    open: async (path, flags) => {
      if (flags === 'wx') await gates.beforeCreate?.pass();
      const file = await disk.open(path, flags);
      const writeFile = async (data: Uint8Array): Promise<void> => {
        await gates.beforeWrite?.pass();
        await file.writeFile(data);
      };
      return { writeFile, sync: () => file.sync(), close: () => file.close() };
    },
  };
}

describe('slashing protection', () => {
  it('signs one vote for each height, and only the same one again', async () => {
    const store = await ProtectionStore.open(await folder(), publicKey);
    await expect(store.protect(intent(100, 1), () => 'signed')).resolves.toBe('signed');
    await expect(store.protect(intent(100, 1), () => 'again')).resolves.toBe('again');
    await expect(store.protect(intent(100, 2), () => 'no')).rejects.toThrow(DoubleVoteError);
    await expect(store.protect(intent(50, 1), () => 'no')).rejects.toThrow(/signed a vote for the later age 100/);
    await expect(store.protect(intent(50, 1, 'other model'), () => 'yes')).resolves.toBe('yes');
    await expect(store.protect(intent(101, 2), () => 'yes')).resolves.toBe('yes');
  });

  it('signs no vote that may contradict those of a lost store, and later ones', async () => {
    const store = await ProtectionStore.open(await folder(), publicKey);
    await expect(store.protect(intent(300, 1), () => 'no', 300)).rejects.toThrow(/may have voted up to age 300/);
    await expect(store.protect(intent(301, 1), () => 'yes', 300)).resolves.toBe('yes');
    await expect(store.protect(intent(400, 1), () => 'no', 400)).rejects.toThrow(/may have voted up to age 400/);
    // Signing the same again contradicts nothing.
    await expect(store.protect(intent(301, 1), () => 'yes', 400)).resolves.toBe('yes');
  });

  it('continues the record of a signer that was stopped properly a short time ago, and no other', async () => {
    const dir = await folder();
    let now = 1_000_000_000;
    const open = () => ProtectionStore.open(dir, publicKey, { now: () => now });
    const first = await open();
    await first.protect(intent(100, 1), () => 0);
    const snapshot = await copyOf(dir);
    await first.stop();
    await expect(first.protect(intent(200, 1), () => 0)).rejects.toThrow(ProtectionTakenError);
    now += 60_000;
    const second = await open();
    expect(second.record).toBe(first.record);
    // It crashes: nothing tells the next one whether there were more votes.
    now += 60_000;
    const third = await open();
    expect(third.record).not.toBe(first.record);
    await third.stop();
    now += 3_600_000;
    expect((await open()).record).not.toBe(third.record);
    const restored = await ProtectionStore.open(snapshot, publicKey, { now: () => now });
    expect(restored.record).not.toBe(first.record);
  });

  it('loses one height by one vote far ahead, and continues from the others', async () => {
    let now = 0;
    const fs = new CrashingDisk(seeded(1));
    const open = () => ProtectionStore.open('dir', publicKey, { fs, now: () => now });
    let store = await open();
    const vote = (age: number, version = 1) => store.protect(intent(age, version), () => 'yes');
    await vote(500);
    await vote(Number.MAX_SAFE_INTEGER);
    for (let age = 1000; age <= 20_000; age += 500) {
      now += 100_000;
      await vote(age);
      await expect(vote(age, 2)).rejects.toThrow(DoubleVoteError);
      await expect(vote(age - 500, 2)).rejects.toThrow(DoubleVoteError);
      if (age % 5000 === 0) store = await open();
    }
    await expect(vote(Number.MAX_SAFE_INTEGER, 2)).rejects.toThrow(DoubleVoteError);
  });

  it('refuses many votes far ahead of each other, but no vote of a fleet', async () => {
    let now = 0;
    const store = await ProtectionStore.open('dir', publicKey, { fs: new CrashingDisk(seeded(1)), now: () => now });
    const vote = (age: number, model = 'm') => store.protect(intent(age, 1, model), () => 'yes');
    await vote(500);
    for (let jump = 1; jump <= 7; jump++) await vote(500 + jump * 1e9);
    await expect(vote(500 + 8e9)).rejects.toThrow(TooFarError);
    now += 1000;
    await expect(vote(1000)).resolves.toBe('yes');
    // The slowest and the fastest fleet, and one that this key joins late.
    for (const [everyAge, seconds] of [
      [1, 3600],
      [500, 0.1],
      [1_000_000, 10_000],
    ] as const) {
      for (let height = 1; height <= 30; height++) {
        now += seconds * 1000;
        await vote(1e9 + height * everyAge, `late ${everyAge}`);
        await vote(height * everyAge, `early ${everyAge}`);
      }
    }
  });

  it('cannot be filled with invented models', async () => {
    let now = 0;
    const store = await ProtectionStore.open('dir', publicKey, { fs: new CrashingDisk(seeded(1)), now: () => now });
    const vote = (model: string) => store.protect(intent(100, 1, model), () => 'yes');
    for (let model = 0; model < 300; model++) await vote(`invented ${model}`);
    await expect(vote('one more')).rejects.toThrow(/try again later/);
    now += 3_600_000;
    await expect(vote('one more')).resolves.toBe('yes');
  });

  it('reads what release 0.1.0 has written, and writes what it can read', async () => {
    const dir = await folder();
    const signed = [{ network: 'n', model: 'm', age: 700, version: versionCid(1) }];
    const line = JSON.stringify({ v: 1, owner: '0f6cf4a1-6d0c-4b0a-93d5-2f0e6f3c1c11', publicKey, signed });
    const sum = createHash('sha256').update(line).digest('hex');
    await writeFile(join(dir, 'state-000000000007'), `${line}\n${sum}\n`);
    const store = await ProtectionStore.open(dir, publicKey);
    expect(store.unmarked).toBe(true);
    await expect(store.protect(intent(700, 2), () => 0)).rejects.toThrow(DoubleVoteError);
    await store.protect(intent(800, 1), () => 0);
    await store.protect(intent(9e9, 1), () => 0);
    const newest = (await readdir(dir)).sort().at(-1)!;
    const [written = ''] = (await readFile(join(dir, newest), 'utf8')).split('\n');
    const state = JSON.parse(written);
    // Its reader takes exactly these fields, of these lengths, and the latest age of each model.
    expect(Object.keys(state)).toEqual(['v', 'owner', 'publicKey', 'signed']);
    expect(state.owner.length).toBeLessThanOrEqual(64);
    expect(Math.max(...state.signed.map(({ age }: Intent) => age))).toBe(9e9);
    for (const entry of state.signed) expect(Object.keys(entry)).toEqual(['network', 'model', 'age', 'version']);
  });

  it('remembers votes after a restart', async () => {
    const dir = await folder();
    await (await ProtectionStore.open(dir, publicKey)).protect(intent(100, 1), () => 0);
    const again = await ProtectionStore.open(dir, publicKey);
    expect(again.history().at(-1)).toEqual(intent(100, 1));
    await expect(again.protect(intent(100, 2), () => 0)).rejects.toThrow(DoubleVoteError);
  });

  it('lets only the signer sign that opened the store last', async () => {
    const dir = await folder();
    const old = await ProtectionStore.open(dir, publicKey);
    await old.protect(intent(100, 1), () => 0);
    const young = await ProtectionStore.open(dir, publicKey);
    await expect(old.protect(intent(200, 1), () => 0)).rejects.toThrow(ProtectionTakenError);
    await expect(old.protect(intent(100, 1), () => 0)).rejects.toThrow(ProtectionTakenError);
    await expect(young.protect(intent(200, 2), () => 'young')).resolves.toBe('young');
  });

  it('keeps only a few files', async () => {
    const dir = await folder();
    let now = 0;
    const store = await ProtectionStore.open(dir, publicKey, { now: () => now });
    for (let age = 1; age <= 30; age++) {
      now += 1000;
      await store.protect(intent(age, 1), () => 0);
    }
    expect((await readdir(dir)).length).toBeLessThanOrEqual(8);
    expect((await ProtectionStore.open(dir, publicKey)).history().at(-1)?.age).toBe(30);
  });

  it('uses the state before an incomplete one', async () => {
    const dir = await folder();
    const store = await ProtectionStore.open(dir, publicKey);
    await store.protect(intent(100, 1), () => 0);
    const newest = (await readdir(dir)).sort().at(-1)!;
    const next = `state-${String(Number(newest.slice(6)) + 1).padStart(12, '0')}`;
    await writeFile(join(dir, next), (await readFile(join(dir, newest))).subarray(0, 40));
    const again = await ProtectionStore.open(dir, publicKey);
    expect(again.history().at(-1)).toEqual(intent(100, 1));
    await expect(again.protect(intent(200, 1), () => 'yes')).resolves.toBe('yes');
  });

  it('signs nothing when its newest state is damaged', async () => {
    const dir = await folder();
    await (await ProtectionStore.open(dir, publicKey)).protect(intent(100, 1), () => 0);
    const newest = join(dir, (await readdir(dir)).sort().at(-1)!);
    await writeFile(newest, (await readFile(newest, 'utf8')).replace('"age":100', '"age":001'));
    await expect(ProtectionStore.open(dir, publicKey)).rejects.toThrow(ProtectionCorruptError);
  });

  it('cannot be opened with another key', async () => {
    const dir = await folder();
    await ProtectionStore.open(dir, publicKey);
    await expect(ProtectionStore.open(dir, key(2).publicKey)).rejects.toThrow(/belongs to the key/);
  });

  it('continues from a restored backup', async () => {
    const dir = await folder();
    const store = await ProtectionStore.open(dir, publicKey);
    await store.protect(intent(100, 1), () => 0);
    const restored = await copyOf(dir);
    await store.protect(intent(200, 1), () => 0);
    const again = await ProtectionStore.open(restored, publicKey);
    await expect(again.protect(intent(99, 1), () => 0)).rejects.toThrow(DoubleVoteError);
    await expect(again.protect(intent(100, 2), () => 0)).rejects.toThrow(DoubleVoteError);
  });

  it('signs nothing while the disk is full', async () => {
    let full = false;
    const disk = new CrashingDisk(seeded(1));
    const fs: ProtectionDisk = {
      ...gated(disk, {}),
      open: async (path, flags) => {
        const file = await disk.open(path, flags);
        return full && flags === 'wx' ? { ...file, writeFile: () => Promise.reject(new Error('ENOSPC')) } : file;
      },
    };
    const store = await ProtectionStore.open('dir', publicKey, { fs });
    full = true;
    await expect(store.protect(intent(100, 1), () => 'signed')).rejects.toThrow('ENOSPC');
    full = false;
    await expect(store.protect(intent(100, 2), () => 'signed')).resolves.toBe('signed');
  });

  it('never signs two different votes for one height, at whatever moment the power fails', async () => {
    const wishes = fc.array(fc.tuple(fc.integer({ min: 1, max: 4 }), fc.nat(1), fc.constantFrom('a', 'b')), {
      minLength: 1,
      maxLength: 6,
    });
    const lives = fc.array(fc.tuple(wishes, fc.nat(40)), { minLength: 2, maxLength: 6 });
    await fc.assert(
      fc.asyncProperty(lives, fc.integer(), async (all, seed) => {
        const disk = new CrashingDisk(seeded(seed));
        const released: string[] = [];
        for (const [wanted, stepsLeft] of all) {
          disk.stepsLeft = stepsLeft;
          try {
            const store = await ProtectionStore.open('dir', publicKey, { fs: disk });
            for (const [age, version, model] of wanted) {
              const wish = intent(age, version, model);
              await store.protect(wish, sign(wish)).then(
                (signature) => released.push(signature),
                (error: unknown) => {
                  if (!(error instanceof DoubleVoteError)) throw error;
                },
              );
            }
          } catch (error) {
            expect(error).toBeInstanceOf(PowerLossError);
          }
          disk.restart();
        }
        expectNoDoubleVote(released);
      }),
      { numRuns: 400 },
    );
  });

  it('never signs two different votes when the power fails at any single step', async () => {
    const run = async (stepsLeft: number, seed: number): Promise<number> => {
      const disk = new CrashingDisk(seeded(seed));
      const released: string[] = [];
      disk.stepsLeft = stepsLeft;
      try {
        const store = await ProtectionStore.open('dir', publicKey, { fs: disk });
        for (const age of [1, 2]) released.push(await store.protect(intent(age, 1), sign(intent(age, 1))));
      } catch (error) {
        expect(error).toBeInstanceOf(PowerLossError);
      }
      const { steps } = disk;
      disk.restart();
      const again = await ProtectionStore.open('dir', publicKey, { fs: disk });
      for (const age of [1, 2])
        await again.protect(intent(age, 2), sign(intent(age, 2))).then(
          (signature) => released.push(signature),
          (error: unknown) => expect(error).toBeInstanceOf(DoubleVoteError),
        );
      expectNoDoubleVote(released);
      return steps;
    };
    const steps = await run(Number.POSITIVE_INFINITY, 0);
    expect(steps).toBeGreaterThan(20);
    for (let step = 0; step <= steps; step++) for (let seed = 0; seed < 5; seed++) await run(step, seed);
  });

  it('knows a vote that the previous signer recorded while this one opened the store', async () => {
    const disk = new CrashingDisk(seeded(1));
    const oldWrites = new Gate();
    const newClaims = new Gate();
    const first = await ProtectionStore.open('dir', publicKey, { fs: gated(disk, { beforeWrite: oldWrites }) });
    oldWrites.shut();
    const signing = first.protect(intent(100, 1), () => 'released');
    await oldWrites.reached; // its file is there, and still empty
    newClaims.shut();
    const opening = ProtectionStore.open('dir', publicKey, { fs: gated(disk, { beforeCreate: newClaims }) });
    await newClaims.reached; // it has read the empty file as torn
    oldWrites.open();
    await expect(signing).resolves.toBe('released');
    newClaims.open();
    await expect((await opening).protect(intent(100, 2), () => 'no')).rejects.toThrow(DoubleVoteError);
  });

  it('never signs two different votes when two signers share a store, in any order of steps', async () => {
    const property = fc.asyncProperty(
      fc.scheduler(),
      fc.array(fc.tuple(fc.nat(2), fc.integer({ min: 1, max: 2 })), { minLength: 1, maxLength: 4 }),
      async (scheduler, plan) => {
        const disk = new CrashingDisk(seeded(1), (what) => scheduler.schedule(Promise.resolve(), what));
        const released: string[] = [];
        const life = async (version: number): Promise<void> => {
          try {
            const store = await ProtectionStore.open('dir', publicKey, { fs: disk });
            for (const [skip, step] of plan) {
              const wish = intent(1 + skip + step, version);
              await store.protect(wish, sign(wish)).then(
                (signature) => released.push(signature),
                (error: unknown) => {
                  if (!(error instanceof DoubleVoteError)) throw error;
                },
              );
            }
          } catch (error) {
            expect(error).toBeInstanceOf(ProtectionTakenError);
          }
        };
        const lives = [life(1), life(2), life(3)];
        await scheduler.waitFor(Promise.all(lives));
        expectNoDoubleVote(released);
      },
    );
    // In the first, a signer once counted on from a state that another one was still writing.
    await fc.assert(property, { numRuns: 150, seed: -1466775749 });
    await fc.assert(property, { numRuns: 300 });
  });
});
