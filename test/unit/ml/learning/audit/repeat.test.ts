import { beforeAll, describe, expect, it } from 'vitest';
import { beginState, fastDigest, readState, type Start } from '../../../../../src/ml/learning/audit/start-state.ts';
import type { ClaimedUpdate } from '../../../../../src/ml/learning/index.ts';
import { type Claim, claimSchema } from '../../../../../src/network/audit/index.ts';
import { auditedSpec, type Machine, machine, roundsOtherwise, tableOf } from '../../../../fault/audits/machine.ts';

let claimant: Machine;
let auditor: Machine;
let honest: ClaimedUpdate;
let size: number;

beforeAll(async () => {
  claimant = await machine();
  auditor = await machine({ validator: 'b', partition: { index: 1, of: 3 } });
  claimant.work();
  honest = claimant.work();
  size = claimant.compiled.layout.size;
});

const verdictOf = (changes: Partial<Claim>, update = honest) =>
  auditor.engine.repeat({ ...update, claim: { ...update.claim, ...changes } });

/** The honest update from another start state, with its digest. */
function startingFrom(change: (start: Start) => void): ClaimedUpdate {
  const [start, state] = [readState(honest.state, size), honest.state.slice()];
  change(start);
  beginState(start.weights, state).set(start.optimizer);
  return { ...honest, state, claim: { ...honest.claim, start: fastDigest([state]) } };
}

describe('repeating an update', () => {
  it('finds an honest one right, with the norm of its start weights', () => {
    const norm = Math.hypot(...readState(honest.state, size).weights);
    expect(claimSchema.parse(honest.claim)).toMatchObject({ counter: 1, age: 3, steps: 3, frame: { age: 6 } });
    expect(honest.state).toHaveLength(auditor.engine.maxStateBytes);
    expect(verdictOf({})).toEqual({ verdict: 'right', isChanged: true, norm: expect.closeTo(norm) });
  });

  it('finds no training wrong', () => {
    const end = fastDigest([readState(honest.state, size).weights]);
    expect(verdictOf({ end })).toEqual({ verdict: 'wrong', what: 'the update gives other weights' });
  });

  it.each<[string, NonNullable<Machine['quirks']['steps']>]>([
    ['a step that was left out', (step, features, labels, age) => (age % 3 === 0 ? 0 : step(features, labels, age))],
    ['half of the rows', (step, features, labels, age) => step(features.subarray(0, 24), labels.subarray(0, 4), age)],
    ['other rows', (step, features, labels, age) => step(features.toReversed(), labels.toReversed(), age)],
  ])('finds %s wrong', (_, steps) => {
    claimant.quirks.steps = steps;
    const { state } = claimant.update();
    claimant.quirks.steps = undefined;
    const claim = claimant.engine.takeClaims()[0]!;
    expect(auditor.engine.repeat({ ...honest, claim, state: state! }).verdict).toBe('wrong');
    expect(claimant.open(claim)).toBeUndefined();
  });

  it.each([{ validator: 'c' }, { run: 2 }])('finds a claim wrong that is made again by %j', (other) => {
    expect(auditor.engine.repeat({ ...honest, ...other }).verdict).toBe('wrong');
  });

  it.each<[Partial<Claim>, RegExp]>([
    [{ counter: 2 }, /other weights/],
    [{ partition: { index: 1, of: 3 } }, /other weights/],
    [{ steps: 2 }, /2 steps, but an update has 3/],
    [{ steps: 1e15 }, /steps, but/],
    [{ counter: -1 }, /counter/],
    [{ counter: 2 ** 53 }, /counter/],
    [{ age: Number.NaN }, /age/],
    [{ age: Number.MAX_SAFE_INTEGER }, /age/],
    [{ partition: { index: 3, of: 3 } }, /no part/],
    [{ partition: { index: 0.5, of: 3 } }, /no part/],
    [{ partition: { index: 0, of: 65_536 } }, /no part/],
    [{ frame: { digest: '0'.repeat(64), age: 6 } }, /another message/],
    [{ frame: { digest: '0'.repeat(64), age: 7 } }, /such a message/],
    [{ frame: { digest: '0'.repeat(64), age: 6, part: { index: 0, of: 2 } } }, /such a message/],
  ])('finds a claim with %j wrong', (changes, what) => {
    expect(verdictOf(changes)).toEqual({ verdict: 'wrong', what: expect.stringMatching(what) });
  });

  it.each<[string, (start: Start) => void]>([
    ['a start weight is not a finite number', ({ weights }) => weights.fill(Number.NaN, 5, 6)],
    ['the optimizer cannot have this start state', ({ optimizer }) => optimizer.fill(255)],
    ['the update diverges', ({ weights }) => weights.fill(3e38)],
  ])('says that %s', (what, change) => {
    expect(auditor.engine.repeat(startingFrom(change))).toEqual({ verdict: 'wrong', what });
    expect(verdictOf({}).verdict).toBe('right');
  });

  it('cannot compare with a state that is not the claimed one, whatever else the claim says', () => {
    for (const state of [new Uint8Array(), honest.state.subarray(1), honest.state.with(20, honest.state[20]! ^ 1)]) {
      expect(verdictOf({ steps: 2 }, { ...honest, state }).verdict).toBe('incomparable');
    }
  });

  it.each<[string, Parameters<typeof machine>[0], RegExp]>([
    ['another spec', { spec: auditedSpec({ learning: { optimizer: { maxVelocity: '100' } } }) }, /another spec/],
    ['other data', { data: tableOf(2) }, /another data file/],
    ['a reader that gives other rows', { quirks: { reads: (rows) => rows.fill(0, 0, 1) } }, /other rows/],
    ['arithmetic that has changed without a new version', { quirks: { steps: roundsOtherwise } }, /differently/],
  ])('cannot compare with %s', async (_, options, why) => {
    const { engine } = await machine(options);
    expect(engine.repeat(honest)).toEqual({ verdict: 'incomparable', why: expect.stringMatching(why) });
  });

  it('gives nothing for a part that makes steps cheap', () => {
    claimant.engine.repartition({ index: 0, of: 150 });
    const cheap = claimant.work();
    claimant.engine.repartition({ index: 0, of: 3 });
    expect(auditor.engine.repeat(cheap)).toMatchObject({
      verdict: 'incomparable',
      why: expect.stringMatching(/fewer rows/),
    });
  });

  it('counts weights as unchanged if only momentum moves them', async () => {
    const dead = await machine();
    dead.work();
    const { age, tensors } = dead.engine.snapshot();
    dead.engine.load({
      age,
      tensors: tensors.map((each) => ({ ...each, data: each.data.fill(each.shape.length === 1 ? -9 : 0.01) })),
    });
    expect(auditor.engine.repeat(dead.work())).toMatchObject({ verdict: 'right', isChanged: false });
  });

  it('gives up between steps that are far too slow', async () => {
    let steps = 0;
    const slow = await machine({ now: () => 0, cpuMilliseconds: () => 1000 * steps });
    slow.quirks.steps = (step, ...given) => {
      steps++;
      return step(...given);
    };
    expect(slow.engine.repeat(honest)).toEqual({ verdict: 'incomparable', why: expect.stringMatching(/far longer/) });
    expect(steps).toBe(1);
  });
});
