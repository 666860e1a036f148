import { execFile, execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { pino } from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import { SignerClient, startSigner, type Vote, verifyVote } from '../../../../../src/network/trust/index.ts';
import { PinGuard } from '../../../../../src/network/trust/signer/pin-guard.ts';
import { type Cryptoki, pkcs11Signer } from '../../../../../src/network/trust/signer/pkcs11.ts';
import { missing } from '../../../../missing-program.ts';
import { patient } from '../../../../time-limits.ts';
import { versionCid } from '../fixtures.ts';

const module = '/usr/lib/softhsm/libsofthsm2.so';

/** The folder of the package pkcs11js, or the reason why it or SoftHSM is missing. */
const found = await promisify(execFile)('tools/softhsm.sh', { timeout: 600_000 }).then(
  ({ stdout }) => ({ addon: join(stdout.trim(), 'node_modules/pkcs11js') }),
  (cause: Error) => ({ why: missing(cause.message) }),
);
if ('why' in found) it.skip(`stake keys in SoftHSM (not installed: ${found.why})`);

const secp256k1 = Buffer.from('06052b8104000a', 'hex');

/** The functions that only this test uses. */
interface Generator extends Cryptoki {
  C_GenerateKeyPair(
    session: Uint8Array,
    mechanism: object,
    open: object[],
    secret: object[],
  ): { publicKey: Uint8Array };
  C_GetAttributeValue(session: Uint8Array, object: Uint8Array, template: object[]): { value: Uint8Array }[];
  C_Finalize(): void;
}

it.runIf('addon' in found)('signs votes with keys that SoftHSM has made, until the device refuses', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'murmuration-softhsm-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  process.env.SOFTHSM2_CONF = join(folder, 'softhsm2.conf');
  await writeFile(process.env.SOFTHSM2_CONF, `directories.tokendir = ${folder}\n`);
  execFileSync('softhsm2-util', ['--init-token', '--free', '--label', 'flock', '--pin', '1234', '--so-pin', '1234']);

  const { PKCS11 } = createRequire(import.meta.url)('addon' in found ? found.addon : '') as {
    readonly PKCS11: new () => Generator;
  };
  const device = new PKCS11();
  device.load(module);
  device.C_Initialize();
  onTestFinished(() => device.C_Finalize());
  const slot = device.C_GetSlotList(true).find((one) => device.C_GetTokenInfo(one).label.startsWith('flock'));
  const session = device.C_OpenSession(slot as Uint8Array, 0x6);
  device.C_Login(session, 1, '1234');
  const label = { type: 3, value: 'flock-0' };
  const made = device.C_GenerateKeyPair(
    session,
    { mechanism: 0x1040 },
    [label, { type: 1, value: true }, { type: 0x180, value: secp256k1 }],
    [label, { type: 1, value: true }, { type: 0x108, value: true }],
  );
  const [point] = device.C_GetAttributeValue(session, made.publicKey, [{ type: 0x181 }]);
  const [, , , ...coordinates] = point?.value ?? [];
  const publicKey = Buffer.from([2 + ((coordinates.at(-1) ?? 0) % 2), ...coordinates.slice(0, 32)]).toString('hex');
  device.C_CloseSession(session);

  const pkcs11 = { module, token: 'flock', key: 'flock-0', pin: '1234' };
  const load = async () => new PKCS11();
  const signer = pkcs11Signer({ pkcs11, publicKey }, new PinGuard(), load);
  const vote = (age: number): Vote => ({
    ...{ v: 2, network: 'n', model: 'm', version: versionCid(1), set: 'ab'.repeat(32) },
    ...{ age, voter: publicKey },
  });
  // Half of the signatures of a device have a high s.
  for (let age = 1; age <= 16; age++) {
    expect(verifyVote({ vote: vote(age), signature: await signer.sign(vote(age)) })).toBe(true);
  }
  await signer.close?.();

  // The whole signer, with a wrong PIN and the public key as the device shows it.
  let logins = 0;
  const loadCryptoki = async (): Promise<Cryptoki> => {
    const made = await load();
    const login = made.C_Login.bind(made);
    made.C_Login = (...given) => {
      logins++;
      login(...given);
    };
    return made;
  };
  const [keyFile, socket] = [join(folder, 'stake.key'), join(folder, 'signer.sock')];
  const shown = Buffer.from(point?.value ?? []).toString('hex');
  const setPin = (pin: string) => writeFile(keyFile, JSON.stringify({ pkcs11: { ...pkcs11, pin }, publicKey: shown }));
  const start = async () => {
    const log = pino({ level: 'silent' });
    const protectionDir = join(folder, 'state');
    const running = await startSigner({ keyFile, socket, protectionDir, log, recheckMs: 20, loadCryptoki });
    const client = new SignerClient({ socket, timeoutMs: 60_000 });
    await running.ready;
    const stop = () => client.close().then(running.close);
    return { sign: (age: number) => client.sign(vote(age)), [Symbol.asyncDispose]: stop };
  };
  await setPin('0000');
  for (let age = 17; age < 20; age++) {
    await using running = await start();
    await expect(running.sign(age)).rejects.toThrow(/CKR_PIN_INCORRECT.*until the Secret/);
  }
  expect(logins).toBe(1);
  await using running = await start();
  await setPin('1234');
  await vi.waitFor(() => running.sign(20), patient(10_000));
  expect(logins).toBe(2);
});
