import { describe, expect, it } from 'vitest';
import {
  type KeyFormat,
  type KeyKind,
  readKey,
  storedKey,
  type ValidatorKey,
  writeKey,
} from '../../../../src/cli/keys/formats.ts';
import { CommandError } from '../../../../src/client/errors.ts';
import { encryptKeystore } from '../../../../src/market/chain/keystore.ts';
import { generateIdentity } from '../../../../src/network/membership/index.ts';
import { generateStakeKey } from '../../../../src/network/trust/index.ts';

const keys: Readonly<Record<KeyKind, ValidatorKey>> = {
  stake: storedKey('stake', generateStakeKey(), 'the test'),
  identity: storedKey('identity', (await generateIdentity()).key, 'the test'),
};
const never = async (): Promise<string> => {
  throw new Error('no password is needed');
};
const bytes = (text: string): Uint8Array => Buffer.from(text);

/** Written by `openssl ecparam -name secp256k1 -genkey -noout`. */
const byOpenssl = `-----BEGIN EC PRIVATE KEY-----
MHQCAQEEIBfJ7EgTUnA/UVwUXKn8KxgNeKlSWieGrfgONL0WPU97oAcGBSuBBAAK
oUQDQgAEMGqV4knBZ9jHAFIS8b8zriznGRBddARLkLyqZMkaK2rE5uToq9iub4bM
VtOe0cEoMqtLTtcEs6QiutYMdxexFw==
-----END EC PRIVATE KEY-----
`;

describe('a key file', () => {
  it.each([
    ['stake', 'pem', undefined],
    ['stake', 'pem', 'secret'],
    ['stake', 'hex', undefined],
    ['identity', 'pem', undefined],
    ['identity', 'pem', 'secret'],
    ['identity', 'hex', undefined],
  ] as const)(
    'has the same %s key after it was written as %s (password: %s) and read',
    async (kind, format, password) => {
      const text = await writeKey(keys[kind], format, password);
      const ask = password === undefined ? never : async () => password;
      const again = await readKey(bytes(text), 'file', format === 'hex' ? kind : undefined, ask);
      expect(again.name).toBe(keys[kind].name);
      expect(Buffer.from(again.stored).equals(keys[kind].stored)).toBe(true);
    },
  );

  it('can have the bytes of a Secret', async () => {
    for (const kind of ['stake', 'identity'] as const) {
      expect((await readKey(keys[kind].stored, 'file', undefined, never)).name).toBe(keys[kind].name);
    }
  });

  it('of openssl is read', async () => {
    expect((await readKey(bytes(byOpenssl), 'file', undefined, never)).name).toBe(
      '03306a95e249c167d8c7005212f1bf33ae2ce719105d74044b90bcaa64c91a2b6a',
    );
  });

  it('is refused if it has the other kind of key, or none, without showing its content', async () => {
    const refused = async (content: string, kind?: KeyKind): Promise<string> => {
      const error = await readKey(bytes(content), 'file', kind, never).catch((thrown: unknown) => thrown);
      expect(error).toBeInstanceOf(CommandError);
      return (error as CommandError).message;
    };
    const pem = await writeKey(keys.identity, 'pem' satisfies KeyFormat, undefined);
    expect(await refused(pem, 'stake')).toBe(
      'The file file has an identity key, not the stake key that you asked for.',
    );
    expect(await refused('my secret words', 'stake')).not.toContain('words');
    expect(await refused('0'.repeat(64))).toContain('does not contain a valid key');
    expect(await refused('-----BEGIN NONSENSE-----')).toContain('cannot be opened');
  });
});

describe('a stake key that is written as a number', () => {
  const stored = async (text: string, kind?: KeyKind): Promise<string> =>
    Buffer.from((await readKey(bytes(text), 'file', kind, async () => 'password')).stored).toString('hex');
  const keystore = (hex: string, key = 'stake') =>
    encryptKeystore(Buffer.from(hex, 'hex'), 'password', { key, cost: 2 });

  it.each([31, 30, 28])('is read from a keystore, hex or PEM with %i bytes', async (length) => {
    const short = 'fa'.repeat(length);
    const byte = (value: number): string => value.toString(16);
    const der = Buffer.from(`30${byte(length + 14)}02010104${byte(length)}${short}a00706052b8104000a`, 'hex');
    const pem = `-----BEGIN EC PRIVATE KEY-----\n${der.toString('base64')}\n-----END EC PRIVATE KEY-----\n`;
    for (const text of [await keystore(short), short, `0x${short}\n`, `0X${short.toUpperCase()}`, pem])
      expect(await stored(text)).toBe(short.padStart(64, '0'));
  });

  it('is read from an odd number of hex digits', async () => {
    expect(await stored(`0x${'a'.repeat(63)}`)).toBe(`0${'a'.repeat(63)}`);
  });

  it('is read with a zero for the sign before it', async () => {
    const key = 'fa'.repeat(32);
    for (const text of [await keystore(`00${key}`), `00${key}`]) expect(await stored(text)).toBe(key);
  });

  it.each(['fa'.repeat(16), `02${'fa'.repeat(32)}`])('is not %s', async (hex) => {
    await expect(stored(await keystore(hex))).rejects.toThrow(/bytes instead of 32/);
    await expect(stored(`0x${hex}`, 'stake')).rejects.toThrow(/does not contain a valid key/);
  });

  it('is not confused with an identity key that is cut off', async () => {
    await expect(stored(await keystore('fa'.repeat(31), 'identity'))).rejects.toThrow(/31 bytes instead of 32/);
    await expect(stored('a'.repeat(63), 'identity')).rejects.toThrow(/does not contain a valid key/);
  });
});
