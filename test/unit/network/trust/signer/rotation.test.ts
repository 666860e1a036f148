import { expect, it } from 'vitest';
import { announcedBy, announceKey, generateStakeKey, publicKeyOf } from '../../../../../src/network/trust/index.ts';

it('a stake key names its successor, and nobody else can', () => {
  const [old, next] = [generateStakeKey(), publicKeyOf(generateStakeKey())];
  const statement = announceKey(old, next);
  expect(announcedBy(statement, next)).toBe(publicKeyOf(old));
  expect(announcedBy(statement, publicKeyOf(generateStakeKey()))).toBeUndefined();
  const forged = JSON.stringify({ ...JSON.parse(statement), from: publicKeyOf(generateStakeKey()) });
  expect(announcedBy(forged, next)).toBeUndefined();
  expect(announcedBy('{', next)).toBeUndefined();
  expect(statement).not.toContain(Buffer.from(old).toString('hex'));
});
