import { join } from 'node:path';
import { z } from 'zod';
import { jsonIfValid } from '../../../lib/codec/index.ts';
import { type Disk, readIfThere, realDisk, replaceFile } from '../../../lib/disk/index.ts';
import { RemoteSignerError } from './vote-signer.ts';

/** Return values of PKCS #11 that another attempt with the same PIN cannot change, each with its cause and fix. */
const REFUSALS: ReadonlyMap<number, string> = new Map([
  [0xa0, 'the PIN is wrong (CKR_PIN_INCORRECT); put the right one into the Secret'],
  [0xa1, 'the PIN has invalid characters (CKR_PIN_INVALID); put the right one into the Secret'],
  [0xa2, 'the PIN is too long or too short (CKR_PIN_LEN_RANGE); put the right one into the Secret'],
  [0xa3, 'the PIN has expired (CKR_PIN_EXPIRED); set a new one on the device and put it into the Secret'],
  [0xa4, 'the PIN is locked (CKR_PIN_LOCKED); unlock it on the device, then change the Secret, if only by a space'],
  [0x102, 'the token has no PIN (CKR_USER_PIN_NOT_INITIALIZED); set one, then change the Secret, if only by a space'],
]);

/** A new pod cannot tell whether the Secret has changed. It tries the PIN unless this many logins in a row have failed. */
const MAX_FAILURES = 3;

const recordSchema = z.object({
  /** Logins in a row that the device refused, or whose result is unknown. */
  failures: z.int().nonnegative(),
  /** The last refusal: the device's return value, and {@link PinSource.stamp} of the key file. */
  refused: z.object({ code: z.int(), stamp: z.string() }).optional(),
});
type LoginRecord = z.infer<typeof recordSchema>;

/** Where a PIN comes from, and where failed logins are recorded. */
export interface PinSource {
  /** Folder on a persistent volume. */
  readonly dir: string;
  /** Changes when the key file is written again. It must not depend on the content of the file. */
  readonly stamp: string;
  /** Whether this process has seen the key file with another content before. Earlier failures then no longer count. */
  readonly hasChanged: boolean;
  readonly disk?: Disk;
}

/**
 * Keeps a signer from trying a refused PIN again, because devices lock a token after a few failed logins.
 *
 * Guarantees: a PIN that was refused is not tried again by this process, nor after a restart with the same key file. Each login is counted on disk
 * before it is made, so crashes and new pods together cause at most three failures until the Secret changes under a running signer.
 * Nothing that is derived from the PIN is stored: the validator can read the volume, and no hash protects a PIN of a few digits.
 * Assumes one call at a time.
 */
export class PinGuard {
  readonly #source: PinSource | undefined;
  #record: LoginRecord | undefined;

  /** @param source without it, refusals are remembered in memory only */
  constructor(source?: PinSource) {
    this.#source = source;
  }

  /** @throws RemoteSignerError with the cause and the fix, if the PIN must not be tried */
  async check(): Promise<void> {
    const { failures, refused } = await this.#load();
    if (refused?.stamp === this.#stamp) throw refusal(refused.code);
    if (failures < MAX_FAILURES) return;
    const last = REFUSALS.get(refused?.code ?? 0) ?? 'the signer ended during the login; check the device and the PIN';
    throw new RemoteSignerError(
      `${failures} logins to the PKCS #11 token have failed in a row, so the signer tries again only when the Secret of the stake key ` +
        `changes while this pod runs. The last time, ${last}`,
    );
  }

  /**
   * Logs in, unless the PIN must not be tried.
   * @throws RemoteSignerError if the PIN is refused, now or before; else the error of `login` or of the disk
   */
  async attempt(login: () => void): Promise<void> {
    await this.check();
    const before = await this.#load();
    await this.#save({ failures: before.failures + 1 });
    try {
      login();
    } catch (error) {
      await this.stopIfRefused(error);
      await this.#save(before); // the device did not check the PIN, and an outage must not stop the signer permanently
      throw error;
    }
    await this.#save({ failures: 0 });
  }

  /** To be called with other errors of the device, too: an expired PIN logs in, and the calls after that fail. @throws RemoteSignerError */
  async stopIfRefused(error: unknown): Promise<void> {
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    if (typeof code !== 'number' || !REFUSALS.has(code)) return;
    this.#record = { ...(await this.#load()), refused: { code, stamp: this.#stamp } };
    // If the disk fails, this process still remembers the refusal, and the attempt is counted already.
    const cause = await this.#save(this.#record).catch((failure: unknown) => failure);
    throw refusal(code, { cause });
  }

  get #stamp(): string {
    return this.#source?.stamp ?? '';
  }

  async #load(): Promise<LoginRecord> {
    const source = this.#source;
    this.#record ??= source === undefined || source.hasChanged ? { failures: 0 } : await readRecord(source);
    return this.#record;
  }

  async #save(record: LoginRecord): Promise<void> {
    const source = this.#source;
    if (source !== undefined)
      await replaceFile(source.disk ?? realDisk, fileOf(source), Buffer.from(JSON.stringify(record)));
    this.#record = record;
  }
}

const fileOf = ({ dir }: PinSource): string => join(dir, 'failed-logins.json');

async function readRecord(source: PinSource): Promise<LoginRecord> {
  const bytes = await readIfThere(source.disk ?? realDisk, fileOf(source));
  if (bytes === undefined) return { failures: 0 };
  // A damaged record allows one more attempt, which replaces it.
  return jsonIfValid(bytes, recordSchema) ?? { failures: MAX_FAILURES - 1 };
}

const refusal = (code: number, options?: ErrorOptions): RemoteSignerError =>
  new RemoteSignerError(
    `the PKCS #11 token refused the login: ${REFUSALS.get(code) ?? `return value ${code}`}. To keep the token from locking, ` +
      'the signer does not try again until the Secret of the stake key changes',
    options,
  );
