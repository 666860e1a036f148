import { describe, expect, it } from 'vitest';
import { addressOf, storedKey } from '../../../../src/cli/keys/formats.ts';
import { decryptKeystore, encryptKeystore, KeystoreError } from '../../../../src/market/chain/keystore.ts';
import { PASSWORD, published, SECRET } from './published.ts';

/** Written by ethers 6.15, with a field Crypto and a password that Unicode can write in several ways. */
const byEthers = {
  text: '{"address":"2c7536e3605d9c16a7a3d7b1898e529396a65c23","id":"97d60ea2-3333-46dc-bda8-eadc8be63a32","version":3,"Crypto":{"cipher":"aes-128-ctr","cipherparams":{"iv":"9d3cef09539b0c098b28a53e8127ab2c"},"ciphertext":"86feaeb59b7b729a1eea77eb90dd7dededb7033fd55adc60643cc152d90e6799","kdf":"scrypt","kdfparams":{"salt":"4a7b27a598ad2f8d9d0b353d9396ef3e718dc4745d238f34f42a277391687dd9","n":4096,"dklen":32,"p":1,"r":8},"mac":"0c26e02cd7ad7dfa745cdf0ab85fa57ac1a45a51e50f32e9c26feaabcc5cdfa2"}}',
  password: 'naïve pässword ﬁ',
  secret: '4c0883a69102937d6231471b5dbb6204fe5129617082792ae468d01a3f362318',
  address: '2c7536e3605d9c16a7a3d7b1898e529396a65c23',
};

const hexOf = async (text: string, password: string): Promise<string> =>
  Buffer.from((await decryptKeystore(text, password)).secret).toString('hex');

describe('an encrypted key file of Ethereum', () => {
  it('opens as its definition says, with pbkdf2', async () => {
    expect(await hexOf(JSON.stringify(published.pbkdf2), PASSWORD)).toBe(SECRET);
  });

  it('opens if ethers wrote it, and has the address of its key', async () => {
    const secret = await hexOf(byEthers.text, byEthers.password);
    expect(secret).toBe(byEthers.secret);
    const { name } = storedKey('stake', Buffer.from(secret, 'hex'), 'the test');
    expect(addressOf(name)).toBe(byEthers.address);
  });

  it('opens again after it was written, and says what it contains', async () => {
    const secret = Buffer.from(SECRET, 'hex');
    const text = await encryptKeystore(secret, 'pässword', { key: 'stake', address: 'ab', cost: 2 });
    expect(text).not.toContain(SECRET);
    expect(JSON.parse(text)).toMatchObject({ version: 3, address: 'ab', crypto: { kdf: 'scrypt' } });
    expect(await decryptKeystore(text, 'pässword')).toEqual({ secret: new Uint8Array(secret), key: 'stake' });
  });

  it('does not open with another password', async () => {
    const text = await encryptKeystore(new Uint8Array(32), 'a', { key: 'stake', cost: 2 });
    const error = await decryptKeystore(text, 'b').catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(KeystoreError);
    expect(error).toMatchObject({ isWrongPassword: true });
  });

  it.each([
    ['version 1', { ...published.scrypt, version: 1 }, 'its version is 1, and only version 3 is supported'],
    ['no crypto', { version: 3 }, 'its field crypto'],
    ['another cipher', changed({ cipher: 'aes-256-gcm' }), 'its field crypto.cipher'],
    ['a short iv', changed({ cipherparams: { iv: 'ab' } }), 'iv must have 16 bytes'],
    ['endless work', changed({ kdfparams: { ...published.scrypt.crypto.kdfparams, n: 2 ** 30 } }), 'more than 1 GiB'],
    ['odd costs', changed({ kdfparams: { ...published.scrypt.crypto.kdfparams, n: 1000 } }), 'a power of two'],
  ])('is refused with %s', async (_, file, why) => {
    await expect(decryptKeystore(JSON.stringify(file), PASSWORD)).rejects.toThrow(why);
  });
});

function changed(crypto: object): object {
  return { ...published.scrypt, crypto: { ...published.scrypt.crypto, ...crypto } };
}
