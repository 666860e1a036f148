import { describe, expect, it } from 'vitest';
import { aKey, anAddress, aView } from '../../market/chain/views.ts';
import { a, aNode, b, c, charterOf, jointSpec, someTerms, useOf } from './worlds.ts';

const view = aView();
const present = charterOf(aView({ keys: [aKey(a.key, { state: 'Withdrawn' })] }), [aNode(a.stakeKey)]);
const earlier = { ...present, stakes: anAddress(9) };

describe('a second deployment of one owner', () => {
  const validators = [{ name: 'flock-0', stakeKey: a.stakeKey }];

  it.each([
    ['other addresses', earlier],
    ['the same addresses on a chain that was started again', { ...present, genesis: 1 }],
  ])('is refused with an old key, the old name and %s', (_, chain) => {
    const { live, recorded, refusal } = useOf(view, { last: { chain }, validators });
    expect([live, recorded]).toEqual([undefined, chain]);
    expect(refusal?.message).toContain('The stake keys of flock-0 have served another deployment');
  });

  it('can have the old keys under a new name', () => {
    expect(useOf(aView({ network: 'cd'.repeat(32) }), { last: { chain: earlier }, validators }).live).toBeDefined();
  });

  it('can have the old name with new keys, while Models have versions', () => {
    const renewed = { validators: [{ name: 'flock-0', stakeKey: c.stakeKey }], versioned: () => ['digits'] };
    expect(useOf(view, { last: { chain: earlier }, ...renewed }).live?.view).toBe(view);
  });
});

describe('a second deployment that owners have agreed on with old keys', () => {
  const terms = someTerms({ spentKeys: [b.stakeKey] });
  const joint = { spec: jointSpec(), terms };

  it('is refused, also when the charter no longer has the first', () => {
    expect(useOf(view, joint).refusal?.message).toContain('--remove-chain');
    expect(charterOf(view, [], joint)).toBeUndefined();
  });

  it('stays in use if release 0.3.0 has begun with it', () => {
    expect(useOf(view, { ...joint, last: { joint: terms.joint, chain: present } }).live?.view).toBe(view);
  });
});
