import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { oneAtATime } from '../../../lib/base/index.ts';
import { jsonIfValid } from '../../../lib/codec/index.ts';
import { readIfThere, realDisk, replaceFile } from '../../../lib/disk/index.ts';
import { type Continuity, continued, continuitySchema, type GapCause, mountOf } from './continuity.ts';
import type { ProtectionStore } from './protection.ts';
import { hasDeposit, type SignerTerms } from './terms.ts';

const FILE = 'continuity.json';

/** A gap for which a signer has stopped. */
export interface Gap {
  /** Random, and new at each start, so that no earlier confirmation counts. */
  readonly id: string;
  readonly cause: GapCause;
}

export interface GapGuardOptions {
  /** File with the id of a gap that a person has confirmed. The validator must not be able to write it. */
  readonly confirmationFile?: string | undefined;
  /** uid of the pod. */
  readonly pod?: string | undefined;
  /** uid of the PersistentVolumeClaim. */
  readonly volume?: string | undefined;
}

/**
 * Stops a key with a deposit whose history may lack votes, since its validator could otherwise have it sign one of those heights again.
 *
 * Every history begins with a gap. The gap is closed when a charter with a chain shows that the key has no deposit, or when a person
 * confirms it. A signer gives its consent to a deposit only after that, so the first start of a new key needs nobody.
 */
export class GapGuard {
  readonly #file: string;
  readonly #publicKey: string;
  readonly #confirmationFile: string | undefined;
  readonly #id = randomBytes(8).toString('hex');
  readonly #inTurn = oneAtATime();
  #continuity: Continuity;

  private constructor(file: string, publicKey: string, continuity: Continuity, confirmationFile: string | undefined) {
    this.#file = file;
    this.#publicKey = publicKey;
    this.#continuity = continuity;
    this.#confirmationFile = confirmationFile;
  }

  /** To be called right after the store was opened. It writes nothing for a key that has never been on a chain. */
  static async open(
    dir: string,
    publicKey: string,
    { record, previous }: Pick<ProtectionStore, 'record' | 'previous'>,
    { confirmationFile, pod, volume, now }: GapGuardOptions & { readonly now: number },
  ): Promise<GapGuard> {
    const file = join(dir, FILE);
    const last = jsonIfValid(await readIfThere(realDisk, file), continuitySchema); // damage counts as a gap
    const next = continued(last, { record, previous, volume, mount: await mountOf(dir, pod), now });
    const guard = new GapGuard(file, publicKey, next, confirmationFile);
    if (last !== undefined) await guard.#save(next);
    return guard;
  }

  /** Unix milliseconds. Statements that could be signed before then may be missing in the history. */
  get since(): number {
    return this.#continuity.since;
  }

  /** The gap that keeps the key from voting; undefined if it may vote. @throws the disk's error */
  check({ network, chain }: SignerTerms): Promise<Gap | undefined> {
    return this.#inTurn(async () => {
      const { history } = this.#continuity;
      if (chain === undefined || ('completeFor' in history && history.completeFor === network)) return undefined;
      if (hasDeposit(chain, this.#publicKey) && !(await this.#isConfirmed()))
        return { id: this.#id, cause: 'gap' in history ? history.gap : 'NoHistory' };
      await this.#save({ ...this.#continuity, history: { completeFor: network } });
      return undefined;
    });
  }

  async #isConfirmed(): Promise<boolean> {
    if (this.#confirmationFile === undefined) return false;
    const bytes = await readIfThere(realDisk, this.#confirmationFile);
    return bytes !== undefined && Buffer.from(bytes).toString('utf8').trim() === this.#id;
  }

  async #save(continuity: Continuity): Promise<void> {
    await replaceFile(realDisk, this.#file, Buffer.from(JSON.stringify(continuity)));
    this.#continuity = continuity;
  }
}
