import { z } from 'zod';
import { cidText, count } from '../../membership/index.ts';
import { type Codec, checkedCborCodec, declareProtocol, MEMBERS_AND_SEATS } from '../../protocol/index.ts';
import { HELLO_TIMEOUT_MS } from '../limits.ts';

/** The first message on a connection, and its reply. Sent again when the charter has changed. */
export interface Hello {
  /** Protocol versions that the sender supports. The highest common one is used. */
  readonly versions: readonly number[];
  readonly network: string;
  /** Number of the charter that the sender uses. */
  readonly seq: number;
  /** CID of the root of that charter. */
  readonly charter: string;
  /** Unix milliseconds on the sender's clock. */
  readonly clock: number;
}

/** Protocol versions that this version supports. */
export const wireVersions: readonly number[] = [1];

const helloSchema = z.object({
  versions: z.array(count.max(1000)).min(1).max(16),
  // Less strict than in a charter, so that a peer of another network gets the right error.
  network: z.string().max(600),
  seq: count,
  charter: cidText,
  clock: count,
});
const hello: Codec<Hello> = checkedCborCodec(helloSchema, { what: 'hello', maxBytes: 4096 });

export const HELLO_PROTOCOL = declareProtocol({
  id: '/murmuration/hello/1.0.0',
  callers: MEMBERS_AND_SEATS,
  request: hello,
  reply: hello,
  timeoutMs: HELLO_TIMEOUT_MS,
  maxConcurrentPerPeer: 16,
});

/** Why two peers cannot work together; undefined when they can. */
export function mismatch(mine: Hello, theirs: Hello): { readonly code: string; readonly message: string } | undefined {
  if (theirs.network !== mine.network) {
    return { code: 'wrong-network', message: `this is network ${mine.network}, not ${theirs.network}` };
  }
  if (!theirs.versions.some((v) => mine.versions.includes(v))) {
    return { code: 'no-common-version', message: `this peer supports protocol versions ${mine.versions.join(', ')}` };
  }
  return undefined;
}
