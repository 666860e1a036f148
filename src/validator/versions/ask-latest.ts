import type { Overlay } from '../../network/overlay/index.ts';
import { type Certificate, decodeCertificate } from '../../network/trust/index.ts';
import { decodeLatestReply, encodeLatest, MAX_CERTIFICATE_BYTES, VERSIONS_PROTOCOL } from '../member-protocols.ts';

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
  const reply = await overlay.request(peer, VERSIONS_PROTOCOL, encodeLatest(uid), {
    timeoutMs: 3_000,
    maxReplyBytes: MAX_CERTIFICATE_BYTES + 1024,
    signal,
  });
  const { certificate } = decodeLatestReply(reply);
  return certificate && decodeCertificate(certificate);
}
