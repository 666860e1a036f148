/** Validators copy an existing adapter from each other when its hub or claim no longer has it. */

import { open } from 'node:fs/promises';
import { z } from 'zod';
import type { AdapterPin } from '../../api/index.ts';
import type { PretrainedSource } from '../../ml/pretrained/index.ts';
import { type FetchSource, type Sized, unverifiedParts } from '../../network/chunks/index.ts';
import { type Overlay, type ProtocolServer, refusalOf, serve } from '../../network/overlay/index.ts';
import { ask, bytesCodec, cborCodec, declareProtocol, only, versioned } from '../../network/protocol/index.ts';

const PIECE_BYTES = 2 ** 20;
const request = z.object({ v: z.literal(1), digest: z.string().max(72), from: z.int().min(0) });

/** Asks for the next bytes of the file with a digest, beginning at the offset `from`. */
export const ADAPTERS_PROTOCOL = declareProtocol({
  id: '/murmuration/adapters/1.0.0',
  callers: { ...only(['validator', 'server'], 'there is no such adapter for this peer'), isCheckedLast: true },
  request: versioned(cborCodec(request, { what: 'a request for an adapter', maxBytes: 256 })),
  reply: bytesCodec(PIECE_BYTES),
  timeoutMs: 15_000,
  maxConcurrentPerPeer: 16,
});

/** `downloadFiles` checks the digest of what is read here, as it does for a hub. Reading throws RequestError or MalformedError. */
export function peerSource(overlay: Pick<Overlay, 'request'>, peer: string, pin: AdapterPin): PretrainedSource {
  return {
    name: `validator ${peer}`,
    pin: async () => pin,
    read(_pin, path, start, signal) {
      const { digest = '', bytes = 0 } = pin.files.find((file) => file.path === path) ?? {};
      const source: FetchSource<Sized> = {
        what: `${path} of an adapter`,
        timeoutMs: ADAPTERS_PROTOCOL.timeoutMs,
        maxBytes: PIECE_BYTES,
        hasParts: true,
        request: (from, _wanted, { offset, timeoutMs, signal: until }) =>
          ask(overlay, from, ADAPTERS_PROTOCOL, { digest, from: offset }, { timeoutMs, signal: until }),
      };
      return unverifiedParts(source, peer, { bytes }, start, { signal });
    },
  };
}

/** @param fileOf the path of a verified file with this digest */
export function answerAdapters(overlay: ProtocolServer, fileOf: (digest: string) => string | undefined): void {
  serve(overlay, ADAPTERS_PROTOCOL, async ({ digest, from }) => {
    const path = fileOf(digest);
    if (path === undefined) throw refusalOf(ADAPTERS_PROTOCOL.callers);
    await using file = await open(path);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(PIECE_BYTES), 0, PIECE_BYTES, from);
    return buffer.subarray(0, bytesRead);
  });
}
