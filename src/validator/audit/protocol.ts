import { z } from 'zod';
import { decodeChecked, encode, encodeChecked } from '../../lib/codec/index.ts';
import { MAX_OPENING_OVERHEAD_BYTES, type Opening, openingSchema } from '../../network/audit/index.ts';
import { count, digestText, uidText } from '../../network/membership/index.ts';

/** An auditor asks for a claim that it has drawn: `{v, model, root, counter}` in, `{v, claim, proof, state}` back. */
export const AUDIT_PROTOCOL = '/murmuration/audit/1.0.0';
export const MAX_DRAWN_BYTES = 256;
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
const drawnLimit = { what: 'a request for a claim', maxBytes: MAX_DRAWN_BYTES } as const;
const { claim, proof, state } = openingSchema.shape;
const opened = z.object({ v: z.literal(1), claim, proof, state });

export const encodeDrawn = (request: Drawn): Uint8Array => encodeChecked({ v: 1, ...request }, drawn, drawnLimit);
/** @throws MalformedError */
export const decodeDrawn = (bytes: Uint8Array): Drawn => decodeChecked(bytes, drawn, drawnLimit);

export const maxOpenedBytes = (maxStateBytes: number): number => maxStateBytes + MAX_OPENING_OVERHEAD_BYTES;
export const encodeOpened = ({ claim, proof, state }: Opened): Uint8Array => encode({ v: 1, claim, proof, state });
/** @throws MalformedError */
export function decodeOpened(bytes: Uint8Array, maxStateBytes: number): Opened {
  const { v, ...rest } = decodeChecked(bytes, opened, { what: 'a claim', maxBytes: maxOpenedBytes(maxStateBytes) });
  return rest;
}
