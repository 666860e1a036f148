import { describe, expect, it } from 'vitest';
import { planAuthority } from '../../../../src/network/membership/authority.ts';

describe('the authority key', () => {
  const names = { authority: 'A', overlay: 'O' };
  it('is created if none was ever recorded, and then recorded', () => {
    expect(planAuthority('ns', { is: 'absent' }, undefined)).toEqual({ do: 'make' });
    expect(planAuthority('ns', { is: 'keys', names }, undefined)).toEqual({ do: 'record', names });
    expect(planAuthority('ns', { is: 'keys', names }, names)).toEqual({ do: 'use', names });
  });
  it('is never replaced, and another key is not accepted', () => {
    expect(planAuthority('ns', { is: 'absent' }, names)).toMatchObject({ do: 'stop', reason: 'KeyMissing' });
    const other = { authority: 'B', overlay: 'O' };
    expect(planAuthority('ns', { is: 'keys', names: other }, names)).toMatchObject({
      do: 'stop',
      reason: 'KeyMalformed',
    });
  });
});
