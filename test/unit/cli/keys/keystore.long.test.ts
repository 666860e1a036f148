import { expect, it } from 'vitest';
import { decryptKeystore } from '../../../../src/market/chain/keystore.ts';
import { PASSWORD, published, SECRET } from './published.ts';

// OpenSSL refuses r = 1 with this cost, and without it scrypt takes many seconds.
it('an encrypted key file of Ethereum opens as its definition says, with scrypt', async () => {
  const { secret } = await decryptKeystore(JSON.stringify(published.scrypt), PASSWORD);
  expect(Buffer.from(secret).toString('hex')).toBe(SECRET);
});
