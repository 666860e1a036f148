import { expect, it } from 'vitest';
import { announceIdentity, generateIdentity, identityAnnouncedBy } from '../../../../src/network/membership/index.ts';

it('an identity names its successor, and nobody else can', async () => {
  const [old, next, other] = await Promise.all([generateIdentity(), generateIdentity(), generateIdentity()]);
  const statement = await announceIdentity(old.key, next.peerId);
  expect(await identityAnnouncedBy(statement, next.peerId)).toBe(old.peerId);
  expect(await identityAnnouncedBy(statement, other.peerId)).toBeUndefined();
  const forged = JSON.stringify({ ...JSON.parse(statement), from: other.peerId });
  expect(await identityAnnouncedBy(forged, next.peerId)).toBeUndefined();
  expect(await identityAnnouncedBy('', next.peerId)).toBeUndefined();
});
