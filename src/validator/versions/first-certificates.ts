import type { Logger } from 'pino';
import { parseBlockCid } from '../../network/chunks/index.ts';
import type { Certificate } from '../../network/trust/index.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';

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
      if (certificate === undefined || cid === undefined) continue;
      await stored.manifest(cid, signal);
      accept(certificate);
    } catch (error) {
      log.debug({ err: error, uid }, 'a neighbour did not send its newest version');
    }
  }
}
