import type { Overlay } from '../../network/overlay/index.ts';
import { ask } from '../../network/protocol/index.ts';
import { type Certificate, decodeCertificate } from '../../network/trust/index.ts';
import { VERSIONS_PROTOCOL } from '../member-protocols.ts';

/**
 * Asks a peer for the newest certificate of a model that it knows. The certificate is not verified.
 * @returns undefined where the peer knows none
 * @throws RequestError, MalformedError
 */
export async function askLatest(
  overlay: Pick<Overlay, 'request'>,
  peer: string,
  uid: string,
  signal: AbortSignal,
): Promise<Certificate | undefined> {
  const { certificate } = await ask(overlay, peer, VERSIONS_PROTOCOL, { model: uid }, { signal });
  return certificate && decodeCertificate(certificate);
}
