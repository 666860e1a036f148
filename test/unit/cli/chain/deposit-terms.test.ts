import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type DepositTermFlags, depositTermsOf } from '../../../../src/cli/chain/deposit-terms.ts';
import { amountOfWeight, dueDeposit, wantedLimits } from '../../../../src/market/chain/index.ts';
import { Electorate } from '../../../../src/market/settlement/index.ts';
import { bondRefusal } from '../../../../src/operator/jobs/max-bond.ts';
import { aKey, anAddress, aView, TOKEN } from '../../market/chain/views.ts';

function deploy(weights: readonly number[], flags: DepositTermFlags = {}, { isJoint = true, decimals = 18 } = {}) {
  const seats = weights.map((weight, at) => ({ stakeKey: `${at + 1}`, weight }));
  const founders = wantedLimits(seats, (key) => anAddress(Number(key))).map((one) => ({ ...one, name: one.key }));
  const founding = { id: isJoint ? 'id' : undefined, founders, endpoints: [] };
  const terms = depositTermsOf(flags, founding, { ...aView().token, decimals });
  return { ...terms, founders, due: founders.map((one) => dueDeposit(terms, one)) };
}

describe('the deposits of a joint network', () => {
  it('give one of four equal owners no quorum, if it deposits its limit and the others 100 tokens', () => {
    const { founders, unit } = deploy([6, 6, 6, 6]);
    const weights = founders.map(({ key, limit }, at) => ({
      key,
      weight: at === 0 ? limit : Number((100n * TOKEN) / unit),
    }));
    expect(new Electorate({ period: 1, weights }).isQuorum([anAddress(1)])).toBe(false);
  });

  it.each([18, 6])('are round, and in proportion to the weights, with %i decimals', (decimals) => {
    const whole = 10n ** BigInt(decimals);
    expect(deploy([6, 3, 3, 12], { deposit: '50' }, { decimals })).toMatchObject({
      due: [100n, 50n, 50n, 200n].map((amount) => amount * whole),
      bonds: { job: whole / 2n },
    });
  });

  it('come with bonds that operators post, up to a tenth of the smallest', () => {
    const { unit, bonds, due } = deploy([12, 6]);
    const view = aView({
      unit,
      hasFixedDeposits: true,
      keys: due.map((amount, at) => aKey(anAddress(at), { amount })),
    });
    expect(bondRefusal(bonds.job, undefined, view)).toBeUndefined();
    expect(bondRefusal(11n * TOKEN, undefined, view)).toContain('at most 10 are posted');
  });

  it('are also fixed with --unit', () => {
    expect(deploy([6], { unit: '0.5' }).due).toEqual([3000n * TOKEN]);
  });

  it('are refused if the token is too coarse for them, or a unit too large', () => {
    expect(() => deploy([6], {}, { decimals: 2 })).toThrow('100 TEST cannot be divided into 6000 units');
    expect(() => deploy([6], { deposit: '0' })).toThrow('cannot be divided');
    expect(() => deploy([6], { deposit: '10000000000' })).toThrow('at most');
  });
});

it('fixes the deposits of one owner only with --deposit', () => {
  expect(deploy([1], {}, { isJoint: false })).toMatchObject({ unit: TOKEN, hasFixedDeposits: false, due: [0n] });
  expect(deploy([1], { deposit: '7' }, { isJoint: false }).due).toEqual([7n * TOKEN]);
});

it('asks for the rest after a limit was raised, but not for a penalty or after notice', () => {
  const view = aView({ hasFixedDeposits: true });
  const judged = { principal: 100n * TOKEN, amount: 99n * TOKEN };
  const due = [50, 100, 150].map((limit) => dueDeposit(view, aKey(anAddress(1), judged, limit)));
  expect(due).toEqual([0n, 0n, 50n * TOKEN]);
  expect(dueDeposit(view, aKey(anAddress(1), { state: 'Leaving' }, 150))).toBe(0n);
});

it('never rounds an amount to another weight', () => {
  const units = fc.oneof(fc.bigInt(1n, 10_000n), fc.bigInt(1n, 2n ** 80n));
  fc.assert(fc.property(fc.nat(), units, (weight, unit) => amountOfWeight(weight, unit) / unit === BigInt(weight)));
});
