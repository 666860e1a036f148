/** Validators copy an existing adapter from each other when its hub or claim no longer has it. */
import { open } from 'node:fs/promises';
import { z } from 'zod';
import type { AdapterPin } from '../../api/index.ts';
import { decodeChecked, encode } from '../../lib/codec/index.ts';
import type { PretrainedSource } from '../../ml/pretrained/index.ts';
import { type Overlay, Refusal, refusingMalformed } from '../../network/overlay/index.ts';

/** `{v, digest, from}` in, and the next bytes of that file back. */
const ADAPTERS_PROTOCOL = '/murmuration/adapters/1.0.0';
const REQUEST_LIMIT = { what: 'a request for an adapter', maxBytes: 256 };
const PIECE_BYTES = 2 ** 20;
const TIMEOUT_MS = 15_000;
const request = z.object({ v: z.literal(1), digest: z.string().max(72), from: z.int().min(0) });

/** Its bytes are as unchecked as those of a hub. Reading throws RequestError. */
export const peerSource = (overlay: Pick<Overlay, 'request'>, peer: string, pin: AdapterPin): PretrainedSource => ({
  name: `validator ${peer}`,
  pin: async () => pin,
  async *read(_pin, path, start, signal) {
    const { digest, bytes = 0 } = pin.files.find((file) => file.path === path) ?? {};
    const limits = { timeoutMs: TIMEOUT_MS, maxReplyBytes: PIECE_BYTES, signal };
    for (let from = start; from < bytes; from += PIECE_BYTES)
      yield await overlay.request(peer, ADAPTERS_PROTOCOL, encode({ v: 1, digest, from }), limits);
  },
});

/** @param fileOf the path of a verified file with this digest */
export function answerAdapters(
  overlay: Pick<Overlay, 'handle'>,
  fileOf: (digest: string) => string | undefined,
  isValidator: (peer: string) => boolean,
): void {
  const limits = { maxRequestBytes: REQUEST_LIMIT.maxBytes, timeoutMs: TIMEOUT_MS };
  overlay.handle(ADAPTERS_PROTOCOL, limits, async (bytes, peer) => {
    const { digest, from } = await refusingMalformed(() => decodeChecked(bytes, request, REQUEST_LIMIT));
    const path = isValidator(peer) ? fileOf(digest) : undefined;
    if (path === undefined) throw new Refusal('not-allowed', 'there is no such adapter for this peer');
    await using file = await open(path);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(PIECE_BYTES), 0, PIECE_BYTES, from);
    return buffer.subarray(0, bytesRead);
  });
}
