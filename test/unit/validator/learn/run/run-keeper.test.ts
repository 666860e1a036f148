import { describe, expect, it } from 'vitest';
import type { EpochsStart, Learning } from '../../../../../src/api/index.ts';
import { ModelError } from '../../../../../src/ml/data/index.ts';
import { type Snapshot, specSha256Of } from '../../../../../src/ml/learning/index.ts';
import { buildVersion, FetchStalledError, type Manifest } from '../../../../../src/network/chunks/index.ts';
import type { TrainingModel } from '../../../../../src/network/membership/index.ts';
import type { Origin } from '../../../../../src/validator/learn/learner/start-learner.ts';
import { runTagOf } from '../../../../../src/validator/learn/run/plan-run.ts';
import { RunKeeper } from '../../../../../src/validator/learn/run/run-keeper.ts';
import type { RunRecord } from '../../../../../src/validator/learn/run/run-record.ts';
import { silent } from '../../fixtures.ts';
import { digits } from '../../flock.ts';

const [GOOD, BAD, FIXED] = ['a', 'b', 'c'].map((digit) => digit.repeat(64)) as [string, string, string];
/** The weights of a checkpoint. Those of a version are its number. */
const OWN = -1;

function modelWith(learning: Partial<Learning> = {}, serving?: object): TrainingModel {
  const model = digits(serving && { serving });
  return { ...model, spec: { ...model.spec, learning: { ...model.spec.learning, ...learning } } };
}
const plain = modelWith();
const gated = modelWith({}, { version: 'best', gate: {} });

function version(age: number, data: string, model = plain, more: { epochsFrom?: EpochsStart; size?: number } = {}) {
  const { size = 1, ...claims } = more;
  const tensors = [{ name: 'weight', shape: [size], data: new Float32Array(size).fill(age) }];
  const { cid } = buildVersion({ model: model.uid, network: 'default', age, tensors, chunkBytes: 1024 });
  const sha256 = { spec: specSha256Of(model.spec), data, validation: GOOD };
  return { cid, age, tensors, manifest: { v: 2, model: model.uid, age, sha256, ...claims } as Manifest };
}
type Version = ReturnType<typeof version>;
const [good, bad] = [version(100, GOOD), version(200, BAD)];

/** One validator, whose record outlasts its learners. */
function validator(versions: Version[], known: { approved?: Version; isJoint?: boolean; isLost?: boolean } = {}) {
  let record: RunRecord | undefined;
  return async (model: TrainingModel, data: string, origin: Origin = { from: 'checkpoint', age: 230 }) => {
    let weights: Snapshot = { age: origin.age, tensors: version(0, data).tensors };
    weights.tensors[0]!.data.fill(OWN);
    const keeper = new RunKeeper({
      model: () => model,
      file: {
        read: async () => record,
        write: async (written) => {
          record = written;
        },
      },
      stored: {
        read: async (cid) =>
          versions.find((one) => one.cid.equals(cid)) ?? Promise.reject(Object.create(FetchStalledError.prototype)),
        best: () => versions[0] && { ...versions[0], updates: versions[0].age },
        newest: () => versions.at(-1),
        isLost: () => known.isLost === true,
      },
      findNewest: async () => versions.at(-1),
      approvedInstead: async () => known.approved,
      isJoint: () => known.isJoint === true,
      untilOthersGoBack: async () => undefined,
      log: silent,
    });
    const load = async (snapshot: Snapshot): Promise<void> => {
      if (snapshot.tensors[0]?.data.length !== 1) throw new ModelError('These weights have another shape.');
      weights = snapshot;
    };
    const learner = { input: undefined, load, snapshot: async () => weights };
    const trained = { age: 0, rows: 0, rowsPerStep: 2 };
    const entered = await keeper.enter(
      { learner, origin, dataSha256: data, base: undefined, trained },
      new AbortController().signal,
    );
    expect(entered.age).toBe(weights.age);
    await keeper.save();
    return { keeper, age: weights.age, weight: weights.tensors[0]?.data[0], epochsFrom: keeper.epochsFrom?.age ?? 0 };
  };
}

describe('learning.resumeFrom', () => {
  const resuming = modelWith({ resumeFrom: good.cid.toString() });

  it('goes back at the present age when it is set and after each change, but not after a restart', async () => {
    const start = validator([good, bad]);
    expect(await start(resuming, BAD)).toMatchObject({ weight: 100, age: 230 });
    expect(await start(resuming, BAD)).toMatchObject({ weight: OWN });
    expect(await start(resuming, FIXED)).toMatchObject({ weight: 100 });
    expect(await start(modelWith({ ...resuming.spec.learning, batchSize: 8 }), FIXED)).toMatchObject({ weight: 100 });
  });

  it('gives a validator that is late the newest version of the run', async () => {
    const versions = [good, bad];
    const start = validator(versions);
    await start(plain, BAD);
    versions.push(version(300, BAD, resuming));
    expect(await start(resuming, BAD, { from: 'checkpoint', age: 350 })).toMatchObject({ weight: 300, age: 300 });
  });

  it('leaves a new validator the version of the run that it has caught up with', async () => {
    const start = validator([good, version(300, BAD, resuming)]);
    expect(await start(resuming, BAD, { from: 'certified', age: 300 })).toMatchObject({ weight: OWN });
  });

  it('merges only weights of the same run', async () => {
    const { keeper } = await validator([good, bad])(resuming, BAD);
    const tags = [resuming, plain].map(({ spec }) => runTagOf({ spec: specSha256Of(spec), data: BAD }));
    expect([...tags, undefined].map((tag) => keeper.admits(tag))).toEqual([true, false, false]);
    expect((await validator([good])(plain, GOOD)).keeper.admits('other')).toBe(true);
  });

  it.each([
    ['an unknown number', '150', 'VersionNotFound'],
    ['a version that nobody has', version(50, GOOD).cid.toString(), 'VersionNotFound'],
    ['a version that does not fit', version(60, GOOD, plain, { size: 2 }).cid.toString(), 'ArchitectureInvalid'],
  ])('trains nothing with %s, until it is removed', async (_, resumeFrom, reason) => {
    const start = validator([version(60, GOOD, plain, { size: 2 }), bad]);
    await expect(start(modelWith({ resumeFrom }), BAD)).rejects.toMatchObject({ reason });
    expect(await start(plain, BAD)).toMatchObject({ weight: OWN });
  });
});

describe('with new data, a Model', () => {
  const stopsEarly = { earlyStopping: {} } as Partial<Learning>;

  it.each([
    ['that stops early goes on from its best version', modelWith(stopsEarly), {}, 100],
    ['that does not stop early keeps its last weights', plain, {}, OWN],
    ['whose last run was held back goes on from the approved version', gated, { approved: good }, 100],
    ['whose last run has passed the gate keeps its last weights', gated, {}, OWN],
    ['without a gate keeps its last weights after a rollback', plain, { approved: good }, OWN],
    ['of a joint network does not go back alone', gated, { approved: good, isJoint: true }, OWN],
    ['with audits never goes back', modelWith({ ...stopsEarly, audit: {} }, { gate: {} }), { approved: good }, OWN],
  ])('%s', async (_, model, known, weight) => {
    expect(await validator([good, bad], known)(model, FIXED)).toMatchObject({ weight, age: 230 });
  });

  it('does not have to beat the best version of a run that was held back', async () => {
    const { keeper } = await validator([good, bad], { approved: good })(gated, FIXED);
    expect([bad, version(300, FIXED)].map(({ manifest }) => keeper.hasGivenUp(manifest))).toEqual([true, false]);
  });

  it('waits for an approved version that may still come, and says so if it is lost', async () => {
    await expect(validator([bad], { approved: good })(gated, FIXED)).rejects.toThrow('version 100');
    const { keeper } = await validator([bad], { approved: good, isLost: true })(gated, FIXED);
    expect(keeper.note).toContain('is lost');
  });
});

describe('the epochs', () => {
  const [one, two] = [modelWith({ epochs: 1 }), modelWith({ epochs: 2 })];
  const first = version(100, GOOD, one);
  const ended: Origin = { from: 'checkpoint', age: 38 };

  it('of a new file count from the last version, also after a restart and with more of them', async () => {
    const start = validator([first]);
    const { keeper, age } = await start(one, FIXED, ended);
    expect([age, keeper.epochsFrom]).toEqual([100, { age: 100, rows: 200 }]);
    expect(await start(one, FIXED, { from: 'checkpoint', age: 108 })).toMatchObject({ age: 108, epochsFrom: 100 });
    expect(await start(two, FIXED, { from: 'checkpoint', age: 116 })).toMatchObject({ age: 116, epochsFrom: 100 });
  });

  it('count from the same age on a new validator', async () => {
    const second = version(200, FIXED, one, { epochsFrom: { age: 100, rows: 200 } });
    expect(await validator([first])(one, FIXED, { from: 'certified', age: 38 })).toMatchObject({ epochsFrom: 100 });
    expect(await validator([first, second])(two, FIXED, { from: 'certified', age: 116 })).toMatchObject({
      epochsFrom: 100,
    });
  });

  it('count from what the first version of the run says', async () => {
    const versions = [first];
    const { keeper } = await validator(versions)(one, FIXED, { from: 'checkpoint', age: 146 });
    expect([keeper.agree(), keeper.epochsFrom?.age]).toEqual([false, 146]);
    versions.push(version(200, FIXED, one, { epochsFrom: { age: 144, rows: 288 } }));
    expect([keeper.agree(), keeper.epochsFrom?.age]).toEqual([true, 144]);
  });

  it.each([
    ['a Model that release 0.4.0 has finished', [first], one, GOOD],
    ['a Model to which release 0.4.0 has given no version yet', [], one, GOOD],
    ['the same file with more epochs', [first], two, GOOD],
    [
      'audits with a schedule',
      [first],
      modelWith({ epochs: 1, audit: {}, optimizer: { ...one.spec.learning.optimizer, schedule: 'linear' } }),
      FIXED,
    ],
  ])('count from the first step for %s', async (_, versions, model, data) => {
    expect(await validator(versions)(model, data, ended)).toMatchObject({ age: 38, epochsFrom: 0, weight: OWN });
  });

  it('are trained in full after the versions of a second file were lost', async () => {
    const lost = version(200, FIXED, one, { epochsFrom: { age: 100, rows: 200 } });
    const { keeper } = await validator([lost], { isLost: true })(one, FIXED, { from: 'scratch', age: 0 });
    expect([keeper.agree(), keeper.epochsFrom]).toEqual([false, undefined]);
  });

  it('count anew for fresh weights at a later age, and for weights that have gone back', async () => {
    expect(await validator([])(one, GOOD, { from: 'scratch', age: 500 })).toMatchObject({ epochsFrom: 500 });
    const resuming = modelWith({ epochs: 1, resumeFrom: first.cid.toString() });
    expect(await validator([first])(resuming, GOOD, ended)).toMatchObject({ weight: 100, epochsFrom: 100 });
  });
});

describe('after a rollback behind a convicted worker', () => {
  const versions = [100, 200, 500].map((age) => {
    const one = version(age, GOOD);
    return { ...one, manifest: { ...one.manifest, updates: age } };
  });
  const points = versions.slice(0, 2).map(({ cid, age }) => ({ version: cid.toString(), age, progress: age, at: 0 }));
  const done = [{ number: 1, at: 0, worker: 'mole', from: 400, to: points[1]! }];
  const model = { ...modelWith({ epochs: 3 }), rollback: { points, workers: [], done } };
  const scratch = { from: 'scratch', age: 0 } as const;

  it('training goes on above the withdrawn versions, and repeats only the steps that were discarded', async () => {
    const start = validator(versions);
    const { keeper, ...started } = await start(model, GOOD, scratch);
    expect(started).toEqual({ age: 500, weight: 200, epochsFrom: 300 });
    expect(keeper.admits(runTagOf({ spec: specSha256Of(model.spec), data: GOOD }))).toBe(false);
    expect(await keeper.isCheckpointWithdrawn()).toBe(false);
    expect(await start(model, GOOD, { from: 'checkpoint', age: 530 })).toMatchObject({ weight: OWN, epochsFrom: 300 });
  });

  it('an older restore point stands in for a lost one, with a note', async () => {
    const { weight, keeper } = await validator(versions.toSpliced(1, 1), { isLost: true })(model, GOOD, scratch);
    expect([weight, keeper.note]).toEqual([100, expect.stringContaining('went back to version 100')]);
  });
});
