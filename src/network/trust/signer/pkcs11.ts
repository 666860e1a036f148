import { secp256k1 } from '@noble/curves/secp256k1.js';
import { errorMessage, oneAtATime } from '../../../lib/base/index.ts';
import { consentDigest } from '../votes/consent.ts';
import { voteDigest } from '../votes/vote.ts';
import type { Pkcs11Description } from './key-description.ts';
import type { PinGuard } from './pin-guard.ts';
import { verifySignature } from './stake-key.ts';
import type { VoteSigner } from './vote-signer.ts';
import { RemoteSignerError } from './vote-signer.ts';

type Handle = Uint8Array;
interface Attribute {
  readonly type: number;
  readonly value?: number | string;
}

/** The functions of PKCS #11 that are used, as the npm package `pkcs11js` names them. */
export interface Cryptoki {
  load(path: string): void;
  C_Initialize(): void;
  C_GetSlotList(tokenPresent: boolean): Handle[];
  C_GetTokenInfo(slot: Handle): { readonly label: string; readonly flags: number };
  C_OpenSession(slot: Handle, flags: number): Handle;
  C_CloseSession(session: Handle): void;
  C_Login(session: Handle, user: number, pin: string): void;
  C_FindObjectsInit(session: Handle, template: Attribute[]): void;
  C_FindObjects(session: Handle, maxCount: number): Handle[];
  C_FindObjectsFinal(session: Handle): void;
  C_SignInit(session: Handle, mechanism: { readonly mechanism: number }, key: Handle): void;
  C_SignAsync(session: Handle, data: Uint8Array, output: Uint8Array): Promise<Uint8Array>;
}

/** Constants of the PKCS #11 standard. */
const CK = {
  sessionFlags: 0x4, // CKF_SERIAL_SESSION
  finalTry: 0x20000, // CKF_USER_PIN_FINAL_TRY
  user: 1, // CKU_USER
  class: 0, // CKA_CLASS
  privateKey: 3, // CKO_PRIVATE_KEY
  label: 3, // CKA_LABEL
  ecdsa: 0x1041, // CKM_ECDSA
  alreadyLoggedIn: 0x100, // CKR_USER_ALREADY_LOGGED_IN
  alreadyInitialized: 0x191, // CKR_CRYPTOKI_ALREADY_INITIALIZED
} as const;

/** The package with the native add-on. It is not among the dependencies: installing it takes a compiler, and few users need it. */
const PACKAGE = 'pkcs11js';

async function loadPackage(): Promise<Cryptoki> {
  let loaded: { readonly default: { readonly PKCS11: new () => Cryptoki } };
  try {
    loaded = await import(PACKAGE);
  } catch (cause) {
    throw new RemoteSignerError(
      `keys on PKCS #11 devices need the npm package ${PACKAGE}, which cannot be loaded (${firstLine(cause)}); use an image that has it`,
      { cause },
    );
  }
  return new loaded.default.PKCS11();
}

interface Session {
  readonly cryptoki: Cryptoki;
  readonly session: Handle;
  readonly key: Handle;
}

/**
 * Signs with a key on a PKCS #11 device, such as a hardware security module. The device is opened for the first vote, and again after an error.
 * @param guard decides whether the PIN may be tried
 * @param load loads the PKCS #11 binding. Default: the package `pkcs11js`
 */
export function pkcs11Signer(
  { pkcs11, publicKey }: Pkcs11Description,
  guard: PinGuard,
  load: () => Promise<Cryptoki> = loadPackage,
): VoteSigner {
  const { module, token, key } = pkcs11;
  let cryptoki: Promise<Cryptoki> | undefined;
  let open: Session | undefined;
  let isClosed = false;
  // A session does one operation at a time, and a login must have ended before the next one is allowed.
  const inTurn = oneAtATime();

  const start = async (): Promise<Cryptoki> => {
    const made = await load();
    made.load(module);
    ignoreCode(CK.alreadyInitialized, () => made.C_Initialize());
    return made;
  };
  const close = (): void => {
    const last = open;
    open = undefined;
    last?.cryptoki.C_CloseSession(last.session);
  };
  const sign = async (digest: Uint8Array): Promise<Uint8Array> => {
    await guard.check();
    cryptoki ??= start();
    open ??= await openKey(await cryptoki, pkcs11, guard);
    open.cryptoki.C_SignInit(open.session, { mechanism: CK.ecdsa }, open.key);
    return open.cryptoki.C_SignAsync(open.session, Buffer.from(digest), Buffer.alloc(64));
  };

  const signChecked = (digest: Uint8Array): Promise<Uint8Array> =>
    inTurn(async () => {
      if (isClosed) throw new RemoteSignerError('the key file has changed, or the signer is stopping; try again');
      let signature: Uint8Array;
      try {
        signature = withLowS(await sign(digest));
      } catch (cause) {
        // The next vote reconnects: the device may be back by then.
        cryptoki = undefined;
        try {
          close();
        } catch {
          // The session is gone with the device.
        }
        if (cause instanceof RemoteSignerError) throw cause;
        await guard.stopIfRefused(cause);
        throw new RemoteSignerError(
          `key "${key}" on token "${token}" of ${module} did not sign: ${firstLine(cause)}; check the device and the labels`,
          { cause },
        );
      }
      if (!verifySignature(digest, signature, publicKey))
        throw new RemoteSignerError(`key "${key}" on token "${token}" is not the private key of ${publicKey}`);
      return signature;
    });

  return {
    publicKey,
    formats: [1, 2],
    sign: (vote) => signChecked(voteDigest(vote)),
    consent: (consent) => signChecked(consentDigest(consent)),
    close: () =>
      inTurn(async () => {
        isClosed = true;
        close();
      }),
  };
}

async function openKey(
  cryptoki: Cryptoki,
  { token, key, pin }: Pkcs11Description['pkcs11'],
  guard: PinGuard,
): Promise<Session> {
  const slot = cryptoki.C_GetSlotList(true).find((one) => cryptoki.C_GetTokenInfo(one).label.trim() === token);
  if (slot === undefined) throw new Error('there is no such token');
  // The device counts the failures of all its users, such as other validators with the same wrong PIN.
  if ((cryptoki.C_GetTokenInfo(slot).flags & CK.finalTry) !== 0)
    throw new RemoteSignerError(
      `one more wrong PIN would lock the token "${token}", so the signer does not log in; check the PIN in the Secret of the stake key, ` +
        'then log in once with the tools of the device, which resets its count of failures',
    );
  const session = cryptoki.C_OpenSession(slot, CK.sessionFlags);
  try {
    await guard.attempt(() => ignoreCode(CK.alreadyLoggedIn, () => cryptoki.C_Login(session, CK.user, pin)));
    cryptoki.C_FindObjectsInit(session, [
      { type: CK.class, value: CK.privateKey },
      { type: CK.label, value: key },
    ]);
    const found = cryptoki.C_FindObjects(session, 2);
    cryptoki.C_FindObjectsFinal(session);
    const [first, second] = found;
    if (first === undefined) throw new Error('there is no such private key');
    if (second !== undefined) throw new Error('several private keys have this label');
    return { cryptoki, session, key: first };
  } catch (error) {
    cryptoki.C_CloseSession(session);
    throw error;
  }
}

/** Calls a function and ignores this PKCS #11 error code. */
function ignoreCode(code: number, call: () => void): void {
  try {
    call();
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === code)) throw error;
  }
}

/** Devices return either of the two valid signatures of a digest. Votes have the one with the lower s, and no recovery id. */
function withLowS(bytes: Uint8Array): Uint8Array {
  const signature = secp256k1.Signature.fromBytes(bytes, 'compact');
  if (!signature.hasHighS()) return bytes;
  const { r, s } = signature;
  return new secp256k1.Signature(r, secp256k1.Point.Fn.neg(s)).toBytes('compact');
}

const firstLine = (error: unknown): string => errorMessage(error).split('\n')[0] ?? '';
