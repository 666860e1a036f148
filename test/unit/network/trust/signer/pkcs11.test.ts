import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { describe, expect, it } from 'vitest';
import { realDisk } from '../../../../../src/lib/disk/index.ts';
import { depositDigest } from '../../../../../src/market/chain/index.ts';
import { MalformedKeyError, type Vote, verifySignature, verifyVote } from '../../../../../src/network/trust/index.ts';
import { stakePublicKey } from '../../../../../src/network/trust/signer/key-file.ts';
import { PinGuard, type PinSource } from '../../../../../src/network/trust/signer/pin-guard.ts';
import { type Cryptoki, pkcs11Signer } from '../../../../../src/network/trust/signer/pkcs11.ts';
import { CONSENT, folder, versionCid } from '../fixtures.ts';

const secret = new Uint8Array(32).fill(7);
const publicKey = Buffer.from(secp256k1.getPublicKey(secret)).toString('hex');
const pkcs11 = { module: '/usr/lib/device.so', token: 'validators', key: 'flock-0', pin: '1234' };
const vote = (age: number): Vote => ({
  v: 2,
  network: 'n',
  model: 'm',
  age,
  version: versionCid(1),
  set: 'ab'.repeat(32),
  voter: publicKey,
});

/** A device with one token and one key. Its signatures have a high s. */
class Device implements Cryptoki {
  sessions = 0;
  logins = 0;
  flags = 0;
  /** Return value of every login, or of every signature. */
  loginError: number | undefined;
  signError: number | undefined;
  isConnected = true;
  readonly #key: Uint8Array;

  constructor(key = secret) {
    this.#key = key;
  }

  load(): void {}
  C_Initialize(): void {
    throw Object.assign(new Error('CKR_CRYPTOKI_ALREADY_INITIALIZED'), { code: 0x191 });
  }
  C_GetSlotList = () => [Buffer.from('empty'), Buffer.from('token')];
  C_GetTokenInfo = (slot: Uint8Array) => ({
    label: slot.byteLength === 5 ? 'validators'.padEnd(32) : ''.padEnd(32),
    flags: this.flags,
  });
  C_OpenSession(): Uint8Array {
    this.sessions++;
    return Buffer.from('session');
  }
  C_CloseSession(): void {
    this.sessions--;
  }
  C_Login(_: Uint8Array, __: number, pin: string): void {
    this.logins++;
    if (this.loginError !== undefined) throw Object.assign(new Error('refused'), { code: this.loginError });
    if (pin !== pkcs11.pin) throw Object.assign(new Error('CKR_PIN_INCORRECT'), { code: 0xa0 });
  }
  #found: Uint8Array[] = [];
  C_FindObjectsInit(_: Uint8Array, template: { readonly type: number; readonly value?: number | string }[]): void {
    this.#found = template.some(({ value }) => value === pkcs11.key) ? [Buffer.from('key')] : [];
  }
  C_FindObjects = () => this.#found;
  C_FindObjectsFinal(): void {}
  C_SignInit(): void {
    if (this.signError !== undefined) throw Object.assign(new Error('refused'), { code: this.signError });
    if (!this.isConnected) throw Object.assign(new Error('CKR_DEVICE_REMOVED'), { code: 0x32 });
  }
  async C_SignAsync(_: Uint8Array, digest: Uint8Array): Promise<Uint8Array> {
    const { r, s } = secp256k1.Signature.fromBytes(secp256k1.sign(digest, this.#key, { prehash: false }), 'compact');
    return new secp256k1.Signature(r, secp256k1.Point.Fn.neg(s)).toBytes('compact');
  }
}

const signer = (device: Cryptoki, change: Partial<typeof pkcs11> = {}, source?: PinSource) =>
  pkcs11Signer({ pkcs11: { ...pkcs11, ...change }, publicKey }, new PinGuard(source), async () => device);

describe('a key on a PKCS #11 device', () => {
  it('signs votes, with a low s as they must have', async () => {
    const device = new Device();
    const key = signer(device);
    for (const age of [100, 200, 300]) {
      expect(verifyVote({ vote: vote(age), signature: await key.sign(vote(age)) })).toBe(true);
    }
    expect(device.sessions).toBe(1);
    await key.close?.();
    expect(device.sessions).toBe(0);
  });

  it('consents to a deposit', async () => {
    const key = signer(new Device());
    expect(verifySignature(depositDigest(CONSENT), await key.consent(CONSENT), key.publicKey)).toBe(true);
  });

  it('signs again when the device is back', async () => {
    const device = new Device();
    const key = signer(device);
    await key.sign(vote(100));
    device.isConnected = false;
    await expect(key.sign(vote(200))).rejects.toMatchObject({ code: 'KeyUnavailable', message: /CKR_DEVICE_REMOVED/ });
    device.isConnected = true;
    await expect(key.sign(vote(200))).resolves.toHaveLength(64);
    expect(device.sessions).toBe(1);
  });

  it.each([
    [{ token: 'other' }, /no such token/],
    [{ key: 'other' }, /no such private key/],
    [{ pin: '0000' }, /CKR_PIN_INCORRECT/],
  ])('says what is wrong with %j', async (change, message) => {
    const device = new Device();
    await expect(signer(device, change).sign(vote(100))).rejects.toThrow(message);
    expect(device.sessions).toBe(0);
  });

  it('does not sign with another key than the one that is reserved', async () => {
    const device = new Device(new Uint8Array(32).fill(8));
    await expect(signer(device).sign(vote(100))).rejects.toThrow(/is not the private key of/);
  });

  it('is described by a key file, of which the operator needs the public key only', () => {
    const file = (content: object) => Buffer.from(JSON.stringify(content));
    expect(stakePublicKey(file({ pkcs11, publicKey }), 'the file')).toBe(publicKey);
    const relative = file({ pkcs11: { ...pkcs11, module: 'device.so' }, publicKey });
    expect(() => stakePublicKey(relative, 'the file')).toThrow(MalformedKeyError);
    expect(() => stakePublicKey(relative, 'the file')).toThrow(/pkcs11.module: must be an absolute path/);
  });
});

describe('a PIN that the device refuses', () => {
  const wrong = { pin: '0000' };
  const source = async (): Promise<PinSource> => ({ dir: await folder(), stamp: 'first', hasChanged: false });
  const record = ({ dir }: PinSource) => join(dir, 'failed-logins.json');

  it('is tried once, however many votes come at the same time', async () => {
    const device = new Device();
    const key = signer(device, wrong, await source());
    const refused = (age: number) => expect(key.sign(vote(age))).rejects.toThrow(/PIN is wrong.*into the Secret/);
    await Promise.all([100, 200, 300].map(refused));
    await refused(400);
    expect(device.logins).toBe(1);
  });

  it.each([
    [0xa0, /is wrong/],
    [0xa1, /invalid characters/],
    [0xa2, /too long or too short/],
    [0xa3, /has expired.*set a new one/],
    [0xa4, /is locked.*unlock it/],
    [0x102, /has no PIN/],
  ])('with return value %i is not tried again after restarts', async (loginError, message) => {
    const device = Object.assign(new Device(), { loginError });
    const same = await source();
    for (let start = 0; start < 3; start++)
      await expect(signer(device, {}, same).sign(vote(100))).rejects.toThrow(message);
    expect(device.logins).toBe(1);
  });

  it('is not tried again if it turns out to have expired after the login', async () => {
    const device = Object.assign(new Device(), { signError: 0xa3 });
    const same = await source();
    for (let start = 0; start < 2; start++)
      await expect(signer(device, {}, same).sign(vote(100))).rejects.toThrow(/has expired/);
    expect(device.logins).toBe(1);
  });

  it('can be corrected while no signer runs', async () => {
    const [device, first] = [new Device(), await source()];
    await expect(signer(device, wrong, first).sign(vote(100))).rejects.toThrow(/is wrong/);
    await expect(signer(device, {}, { ...first, stamp: 'second' }).sign(vote(100))).resolves.toHaveLength(64);
  });

  it('is tried by three new pods at most, until the Secret changes under a running signer', async () => {
    const [device, first] = [new Device(), await source()];
    for (const stamp of 'abcdef')
      await expect(signer(device, wrong, { ...first, stamp }).sign(vote(100))).rejects.toThrow(/is wrong/);
    expect(device.logins).toBe(3);
    await expect(signer(device, {}, { ...first, hasChanged: true }).sign(vote(100))).resolves.toHaveLength(64);
    await expect(signer(device, {}, first).sign(vote(100))).resolves.toHaveLength(64);
  });

  it('is tried three times at most by signers that end before they can record the refusal', async () => {
    const [device, same] = [new Device(), await source()];
    for (let start = 0; start < 6; start++) {
      const before = device.logins;
      const rename = (from: string, to: string) =>
        device.logins > before ? Promise.reject(new Error('killed')) : realDisk.rename(from, to);
      await expect(signer(device, wrong, { ...same, disk: { ...realDisk, rename } }).sign(vote(100))).rejects.toThrow(
        /Secret/,
      );
    }
    expect(device.logins).toBe(3);
  });

  it('is not tried if the attempt cannot be recorded', async () => {
    const device = new Device();
    const disk = { ...realDisk, open: () => Promise.reject(new Error('read-only file system')) };
    await expect(signer(device, wrong, { ...(await source()), disk }).sign(vote(100))).rejects.toThrow(/read-only/);
    expect(device.logins).toBe(0);
  });

  it('is tried once more if the record is damaged', async () => {
    const [device, first] = [new Device(), await source()];
    await writeFile(record(first), '{');
    for (const stamp of 'ab')
      await expect(signer(device, wrong, { ...first, stamp }).sign(vote(100))).rejects.toThrow(/is wrong/);
    expect(device.logins).toBe(1);
  });

  it('leaves the same record as any other PIN', async () => {
    const recordOf = async (pin: string) => {
      const own = await source();
      await expect(signer(new Device(), { pin }, own).sign(vote(100))).rejects.toThrow(/is wrong/);
      return readFile(record(own), 'utf8');
    };
    expect(await recordOf('0000')).toBe(await recordOf('987654'));
  });

  it('never takes the last attempt of a token', async () => {
    const device = Object.assign(new Device(), { flags: 0x20000 });
    const key = signer(device, {}, await source());
    await expect(key.sign(vote(100))).rejects.toThrow(/one more wrong PIN would lock/);
    expect(device.logins).toBe(0);
    device.flags = 0;
    await expect(key.sign(vote(100))).resolves.toHaveLength(64);
  });

  it('is not confused with a device that fails during logins', async () => {
    const device = new Device();
    device.loginError = 0x30; // CKR_DEVICE_ERROR
    const key = signer(device, {}, await source());
    for (let age = 1; age <= 4; age++) await expect(key.sign(vote(age))).rejects.toThrow(/check the device/);
    device.loginError = undefined;
    await expect(key.sign(vote(5))).resolves.toHaveLength(64);
  });
});
