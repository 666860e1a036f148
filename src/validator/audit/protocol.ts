import { z } from 'zod';
import { MAX_OPENING_OVERHEAD_BYTES, type Opening, openingSchema } from '../../network/audit/index.ts';
import { count, digestText, uidText } from '../../network/membership/index.ts';
import {
  cborCodec,
  checkedCborCodec,
  declareProtocol,
  MAX_FRAME_BYTES,
  only,
  versioned,
} from '../../network/protocol/index.ts';

/** The answer waits for the training worker, and an update of a large model takes many seconds. Time does not help a cheater: the result is signed. */
export const OPENING_TIMEOUT_MS = 120_000;

/** Names a claim by the root of its commitment and its counter. */
export interface Drawn {
  readonly model: string;
  readonly root: string;
  readonly counter: number;
}

/** An opening without the commitment, which the auditor has. */
export type Opened = Omit<Opening, 'signed'>;

const drawn = z.object({ v: z.literal(1), model: uidText, root: digestText, counter: count });
const { claim, proof, state } = openingSchema.shape;
const opened: z.ZodType<Opened & { readonly v: 1 }> = z.object({ v: z.literal(1), claim, proof, state });

/** An auditor asks for a claim that it has drawn. The size of the reply depends on the model: see {@link maxOpenedBytes}. */
export const AUDIT_PROTOCOL = declareProtocol({
  id: '/murmuration/audit/1.0.0',
  callers: only(['validator', 'seat'], 'only the auditors of a validator may ask for its claims'),
  request: versioned(checkedCborCodec(drawn, { what: 'a request for a claim', maxBytes: 256 })),
  reply: versioned(cborCodec(opened, { what: 'a claim', maxBytes: MAX_FRAME_BYTES })),
  timeoutMs: OPENING_TIMEOUT_MS,
  // An auditor asks for the draws of all models at once.
  maxConcurrentPerPeer: 64,
});

export const maxOpenedBytes = (maxStateBytes: number): number => maxStateBytes + MAX_OPENING_OVERHEAD_BYTES;
