import type { Logger } from 'pino';
import { dropOldest } from '../../lib/base/index.ts';
import { parseBlockCid } from '../../network/chunks/index.ts';
import { MAX_CHARTER_MODELS } from '../../network/membership/index.ts';
import type { Certificate } from '../../network/trust/index.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';

/** Twice the time after which gossip repeats a certificate. */
const WAIT_MS = 60_000;

/** Limits the wait for a certificate, since drains wait too. A peer may withhold it, or the charter may no longer name its voting set. */
export class CertificateWaits {
  readonly #monotonic: () => number;
  /** By CID of the version. */
  readonly #since = new Map<string, number>();

  constructor(monotonic: () => number) {
    this.#monotonic = monotonic;
  }

  /** The first call for a version begins its wait. */
  isWaiting(version: string): boolean {
    const since = this.#since.get(version) ?? this.#monotonic();
    dropOldest(this.#since.set(version, since), MAX_CHARTER_MODELS);
    return this.#monotonic() - since < WAIT_MS;
  }
}

export interface FirstCertificatesOptions {
  /** The newest certificate of a neighbour, not verified. */
  readonly ask: (uid: string) => Promise<Certificate | undefined>;
  readonly stored: Pick<StoredVersions, 'manifest'>;
  /** Verifies it. */
  readonly accept: (certificate: Certificate) => void;
  readonly log: Logger;
}

/**
 * Gets a certificate for each model, since gossip may bring none for a long time. Validators can stop between certifying a version and
 * handing it out. Such a certificate is passed over, or it would hide the version that the charter names. Never rejects.
 */
export async function fetchFirstCertificates(
  uids: readonly string[],
  { ask, stored, accept, log }: FirstCertificatesOptions,
  signal: AbortSignal,
): Promise<void> {
  for (const uid of uids) {
    try {
      const certificate = await ask(uid);
      const cid = certificate && parseBlockCid(certificate.version);
      if (certificate?.model !== uid || cid === undefined) continue;
      await stored.manifest(cid, signal);
      accept(certificate);
    } catch (error) {
      log.debug({ err: error, uid }, 'a neighbour did not send its newest version');
    }
  }
}
