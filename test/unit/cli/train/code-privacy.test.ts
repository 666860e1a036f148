import { describe, expect, it } from 'vitest';
import { hasCommonRounds, Model, specOf } from '../../../../src/api/index.ts';
import { privacyOf } from '../../../../src/cli/network/totals.ts';
import { newCodeModel } from '../../../../src/cli/train/code/new-model.ts';
import { checkPrivacyFlag, roundsOfBudget } from '../../../../src/cli/train/code/privacy.ts';
import { checkFlagsFit } from '../../../../src/cli/train/code/source.ts';
import { agreedSpecOf } from '../../../../src/network/joint/index.ts';

const upload = { cid: `bafyrei${'a'.repeat(52)}`, file: 'train.py' };
const modelOf = (privacy?: Record<string, string>) =>
  newCodeModel({ name: 'rings', runtime: 'torch', command: ['python'], upload, privacy });
const earlier = Model.parse(modelOf({ epsilon: '3' }));

describe('--privacy', () => {
  it('sets the fields that it names, in a Model with common rounds', () => {
    expect(modelOf({ epsilon: '3', steps: '200' }).spec).toHaveProperty('learning', {
      privacy: { epsilon: '3', steps: 200 },
    });
    expect(hasCommonRounds(specOf(earlier))).toBe(true);
  });

  it.each([
    [{ steps: '200' }, 'needs an epsilon'],
    [{ epsilon: '3', noise: '1' }, 'has no field noise'],
    [{ epsilon: '3', steps: 'many' }, 'steps is invalid'],
    [{ epsilon: '0' }, 'epsilon must be from'],
  ])('refuses %j', (privacy, says) => {
    expect(() => checkPrivacyFlag(undefined, { privacy })).toThrow(says);
  });

  it('changes only the clip of an existing Model', () => {
    checkPrivacyFlag(earlier, { privacy: { epsilon: '3' } });
    checkPrivacyFlag(earlier, { privacy: { clip: '2' } });
    expect(() => checkPrivacyFlag(earlier, { privacy: { epsilon: '8' } })).toThrow('epsilon=3, which cannot be');
    expect(() => checkPrivacyFlag(Model.parse(modelOf()), { privacy: { epsilon: '3' } })).toThrow('cannot be added');
  });

  it('gives an agreement the rounds that its budget lasts', () => {
    expect(roundsOfBudget({ privacy: { epsilon: '3' } })).toBe(20);
    expect(roundsOfBudget({ privacy: { epsilon: '3', steps: '25' }, localSteps: 10 })).toBe(3);
  });

  it('counts in the total of an agreement', () => {
    const code = { rounds: 4, tensors: { shapes: { w: [1] } } };
    const { spec } = agreedSpecOf({ code, learning: { commonRounds: {}, privacy: { epsilon: '3' } } });
    expect(privacyOf({ uid: 'u', name: 'rings', spec })).toMatchObject({ epsilon: '3' });
  });

  it('is refused with data, Flower apps, ranks, and without common rounds', () => {
    const script = { kind: 'script', folder: '/rings', entry: 'train.py', file: 'train.py' } as const;
    checkFlagsFit(script, ['--privacy']);
    expect(() => checkFlagsFit(undefined, ['--privacy'])).toThrow('not for data');
    expect(() => checkFlagsFit({ ...script, kind: 'flower' }, ['--privacy'])).toThrow('is for PyTorch scripts');
    for (const flag of ['--processes', '--asynchronous'])
      expect(() => checkFlagsFit(script, ['--privacy', flag])).toThrow(`${flag} cannot be used with --privacy`);
  });
});
