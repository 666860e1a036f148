import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
// Loaded here, so that no test spends its time limit on it.
import '../../../../src/cli/commands/train.ts';
import { checkSameClassWeights, classWeightFields } from '../../../../src/cli/train/class-weights.ts';
import { modelAt } from '../versions/objects.ts';
import { CHURN, csv, homeWith, train } from './files.ts';

const found = { task: 'classification', classes: ['<=50K', 'Fraud', 'late, unpaid'] } as const;

describe('--class-weights', () => {
  it('is written into a new Model', async () => {
    const home = await homeWith({ 'rows.csv': csv(CHURN) });
    const { out } = await train(home, 'rows.csv', '--class-weights', 'YES=3', '--dry-run');
    expect(parse(out).spec.learning.classWeights).toEqual({ byClass: { yes: '3' } });
  });

  it.each([
    ['Balanced', { balanced: true }],
    ['<=50K=2, fraud = 0.5,late, unpaid=3', { byClass: { '<=50K': '2', Fraud: '0.5', 'late, unpaid': '3' } }],
  ])('reads %j', (classWeights, expected) => {
    expect(classWeightFields({ classWeights }, found).classWeights).toEqual(expected);
  });

  it.each([
    ['', 'is not a class with a weight'],
    ['fraud', 'is not a class with a weight'],
    ['fraud=0', 'has "fraud=0"'],
    ['fraud=2,5', 'has "5"'],
    ['theft=2', 'names the class "theft", but the classes of the file are'],
    ['fraud=2,Fraud=3', 'twice'],
  ])('refuses %j', (classWeights, message) => {
    expect(() => classWeightFields({ classWeights }, found)).toThrow(message);
  });

  it('is refused for a quantity', () => {
    expect(() => classWeightFields({ classWeights: 'balanced' }, { task: 'regression', classes: [] })).toThrow(
      '--class-weights is for classes',
    );
  });

  it('must be that of a Model that exists, or be left out', () => {
    const check = (present: object | undefined, classWeights?: string) => () =>
      checkSameClassWeights(modelAt({ spec: { learning: { classWeights: present } } }), { classWeights }, found);
    expect(check({ byClass: { Fraud: '3' } }, 'fraud=3')).not.toThrow();
    expect(check({ balanced: true })).not.toThrow();
    expect(check({ byClass: { Fraud: '3' } }, 'balanced')).toThrow('has --class-weights Fraud=3.');
    expect(check(undefined, 'balanced')).toThrow('has no --class-weights.');
  });
});
