import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Disk, realDisk } from '../../../src/lib/disk/index.ts';
import type { Member, TrainingModel } from '../../../src/network/membership/index.ts';
import { digits, eventually, Flock } from './flock.ts';

/** A disk that has no room while it is told so. */
function fillableDisk(): { readonly disk: Disk; isFull: boolean } {
  const state = {
    isFull: false,
    disk: {
      ...realDisk,
      open: async (path: string, flags: 'r' | 'w' | 'wx') => {
        if (state.isFull && flags !== 'r')
          throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
        return realDisk.open(path, flags);
      },
    },
  };
  return state;
}

/** One fleet from its first charter on; each test goes on where the one before it ended. */
describe('the life of a fleet', () => {
  let flock: Flock;
  let birds: Awaited<ReturnType<Flock['hatch']>>[];
  const volume = fillableDisk();
  const model = (generation: number, spec: Record<string, unknown>): TrainingModel => ({ ...digits(spec), generation });
  const rarely = { versions: { everyAge: 1_000_000, minimumVoters: 2 } };
  const everyThousand = { versions: { everyAge: 1000, minimumVoters: 2 } };
  const often = { versions: { everyAge: 200, minimumVoters: 2 } };
  const members = (of: number): Member[] => birds.slice(0, of).map(({ member }) => member);
  const charter = (of: number, learned: TrainingModel) =>
    flock.charter(
      members(of),
      [learned],
      [
        {
          model: learned.uid,
          index: 0,
          of: 1,
          holders: members(of)
            .slice(0, 3)
            .map(({ peerId }) => peerId),
        },
      ],
    );

  beforeAll(async () => {
    flock = await Flock.make();
    birds = await Promise.all([0, 1, 2, 3, 4].map((n) => flock.hatch(`flock-${n}`)));
    await charter(3, model(0, rarely));
    await Promise.all(birds.slice(0, 3).map((bird, n) => flock.start(bird, n === 1 ? { disk: volume.disk } : {})));
  });
  afterAll(() => flock[Symbol.asyncDispose]());

  it('continues after the restart of a validator from its checkpoint', async () => {
    await eventually('flock-2 to have learned a little', 60, async () => {
      const { models } = await flock.status('flock-2');
      return models[0]?.age >= 100 ? true : undefined;
    });
    const before = await flock.status('flock-2');
    await flock.stop('flock-2');
    await flock.start(birds[2]!);
    const after = await eventually('flock-2 to learn again', 60, async () => {
      const status = await flock.status('flock-2');
      return status.models[0]?.startedFrom !== undefined && status.peers.length === 2 ? status : undefined;
    });
    expect(after.peerId).toBe(before.peerId);
    expect(after.models[0].startedFrom).toBe('checkpoint');
    expect(after.models[0].startedAtAge).toBeGreaterThanOrEqual(before.models[0].age);
  });

  it('starts new validators from the certified version, and divides the data again', async () => {
    await charter(3, model(1, everyThousand));
    await eventually('a version to be certified', 60, async () => {
      const { models } = await flock.status('flock-0');
      return models[0]?.certified;
    });
    await charter(5, model(1, everyThousand));
    await Promise.all(birds.slice(3).map((bird) => flock.start(bird)));
    for (const name of ['flock-3', 'flock-4']) {
      const { models } = await eventually(`${name} to learn`, 60, async () => {
        const status = await flock.status(name);
        return status.models[0]?.startedFrom === undefined ? undefined : status;
      });
      expect(models[0].startedFrom).toBe('certified');
      expect(models[0].startedAtAge % 1000).toBe(0);
      expect(models[0].startedAtAge).toBeGreaterThan(0);
    }
    for (const { name } of birds) {
      await eventually(`${name} to learn from a fifth`, 60, async () => {
        const { models } = await flock.status(name);
        return models[0]?.partition.of === 5 ? true : undefined;
      });
    }
  });

  it('reports a wrong digest of the data, and learns once the spec is corrected', async () => {
    const data = { source: { builtin: 'digits' }, classes: 10, scale: '16' };
    await charter(5, model(2, { ...often, data: { ...data, sha256: '0'.repeat(64) } }));
    for (const { name } of birds) {
      const problem = await eventually(`${name} to complain`, 60, async () => {
        const { models } = await flock.status(name);
        return models[0]?.problem;
      });
      expect(problem.reason).toBe('DataDigestMismatch');
    }
    await charter(5, model(3, often));
    for (const { name } of birds) {
      const learned = await eventually(`${name} to learn again`, 60, async () => {
        const { models } = await flock.status(name);
        return models[0]?.startedFrom !== undefined && models[0].problem === undefined ? models[0] : undefined;
      });
      expect(learned.startedFrom).not.toBe('scratch');
    }
  });

  it('reports a full volume, and stores its chunks once there is room', async () => {
    volume.isFull = true;
    await eventually('flock-1 to complain', 60, async () => {
      const { problems } = await flock.status('flock-1');
      return problems.some(({ reason }: { reason: string }) => reason === 'VolumeFull') ? true : undefined;
    });
    const full = await flock.status('flock-1');
    volume.isFull = false;
    await eventually('flock-1 to hold a version that is newer', 150, async () => {
      const { problems, chunks, models } = await flock.status('flock-1');
      const isNewer = models[0]?.certified?.age > (full.models[0]?.certified?.age ?? 0);
      const isHeld = chunks.assigned > 0 && chunks.held === chunks.assigned;
      return problems.length === 0 && isNewer && isHeld ? true : undefined;
    });
  });

  it('stops and disconnects a validator that the charter removes', async () => {
    await charter(4, model(3, often));
    const removed = await eventually('flock-4 to be alone', 60, async () => {
      const status = await flock.status('flock-4');
      return status.models.length === 0 && status.peers.length === 0 ? status : undefined;
    });
    expect(removed.problems).toEqual([]);
    for (const name of ['flock-0', 'flock-1', 'flock-2', 'flock-3']) {
      await eventually(`${name} to let flock-4 go`, 60, async () => {
        const { peers } = await flock.status(name);
        return peers.length === 3 && !peers.includes(removed.peerId) ? true : undefined;
      });
    }
  });
});

it('lets new validators hold a version whose signers have left, if the charter names it', async () => {
  await using flock = await Flock.make();
  const birds = await Promise.all([0, 1, 2, 3, 4].map((n) => flock.hatch(`flock-${n}`)));
  const often = { versions: { everyAge: 100, minimumVoters: 2 } };
  const charter = (of: typeof birds, model: TrainingModel) => {
    const members = of.map(({ member }) => member);
    const holders = members.map(({ peerId }) => peerId);
    return flock.charter(members, [model], [{ model: model.uid, index: 0, of: 1, holders }]);
  };
  await charter(birds.slice(0, 3), digits(often));
  await Promise.all(birds.slice(0, 3).map((bird) => flock.start(bird)));
  await eventually('a version to be certified', 60, async () => (await flock.status('flock-0')).models[0]?.certified);
  // Nobody learns on: there will be no other version.
  const still = { ...digits({ ...often, learning: { waitMilliseconds: 3_600_000 } }), generation: 2 };
  await charter(birds.slice(0, 3), still);
  const certified = await eventually('learning to stop', 60, async () => {
    const [before] = (await flock.status('flock-0')).models;
    await new Promise((resolve) => setTimeout(resolve, 3_000));
    const [after] = (await flock.status('flock-0')).models;
    return before?.age === after?.age ? after.certified : undefined;
  });
  await charter([birds[0]!, ...birds.slice(3)], {
    ...still,
    certified: { version: certified.cid, age: certified.age },
  });
  await Promise.all(birds.slice(3).map((bird) => flock.start(bird)));
  for (const name of ['flock-3', 'flock-4']) {
    await eventually(`${name} to hold it`, 60, async () => {
      const { chunks } = await flock.status(name);
      return chunks.assigned > 0 && chunks.held === chunks.assigned ? true : undefined;
    });
  }
});
