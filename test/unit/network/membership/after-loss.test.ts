import { describe, expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { firstHeightOf, startAgeOf } from '../../../../src/network/membership/index.ts';
import { VoteFloor } from '../../../../src/validator/versions/vote-floor.ts';

const specWith = (learning: object) =>
  ModelSpec.parse({ data: { source: { builtin: 'digits' }, classes: 10 }, learning, versions: { everyAge: 100 } });
const certified = { version: 'bafylost', age: 5000 };
const lost = { spec: specWith({}), certified, isLost: true } as const;

describe('after the loss of version 5000', () => {
  it('the first height is the first at which a key without a record votes (invariant 9)', () => {
    const validators = () => [{ peerId: 'self', weight: 1 }];
    const floor = new VoteFloor({ self: 'self', validators, certified: () => 5000, everyAge: () => 100 });
    const lastListened = floor.of('uid')! + 2 * 100;
    expect(firstHeightOf(lost)).toBe(lastListened + 100);
  });

  it('new weights are trained for everyAge updates before they reach it', () => {
    expect([startAgeOf(lost), firstHeightOf(lost)]).toEqual([5300, 5400]);
  });

  it('weights start at age 0 if their learning rate decays with it', () => {
    expect(startAgeOf({ ...lost, spec: specWith({ optimizer: { decaySteps: 100 } }) })).toBe(0);
  });
});

it('no age and no height is skipped while the version is there', () => {
  const model = { spec: specWith({}), certified };
  expect([startAgeOf(model), firstHeightOf(model)]).toEqual([0, 0]);
});
