import { z } from 'zod';
import { uidText } from '../../../../network/membership/index.ts';
import { bytesCodec, cborCodec, declareProtocol, only, versioned } from '../../../../network/protocol/index.ts';
import { ROUND_PART_BYTES } from '../../../member-protocols.ts';
import { letterSchema, MAX_LETTER_BYTES } from './agreement/links.ts';
import { wantedSchema } from './collectors/collection.ts';
import { amount, digest } from './rules/state.ts';

const callers = only(['validator', 'seat'], 'only validators take part in rounds');
const v = z.literal(1);

/** Of the notes and the rules of a round. Members with another edition form another group. */
export const EDITION = 2;

/** What the sender trains, and with whom. For `adopted`, see CodeMethod. */
const heading = z.object({
  ...{ spec: digest, tensors: digest, group: digest },
  adopted: amount.exactOptional(),
  edition: amount.exactOptional(),
});
export type Heading = z.output<typeof heading>;

const mail = z.object({ v, model: uidText, heading: heading.exactOptional(), letter: letterSchema.exactOptional() });
export type Mail = Omit<z.output<typeof mail>, 'v' | 'model'>;
const mailCodec = versioned(cborCodec(mail, { what: 'notes of a round', maxBytes: MAX_LETTER_BYTES }));

/** Exchanges the notes of common rounds. The reply has no letter unless both are in the same group. */
export const ROUND_NOTES_PROTOCOL = declareProtocol({
  id: '/murmuration/round-notes/1.0.0',
  callers,
  request: mailCodec,
  reply: mailCodec,
  timeoutMs: 30_000,
  maxConcurrentPerPeer: 32,
  isFrequent: true,
});

const PART = { what: 'a part of the weights of a round', maxBytes: ROUND_PART_BYTES + 1024 };

/** Asks for a part of the weights that a note names. The reply is its bytes, or empty if they are not here. */
export const ROUND_WEIGHTS_PROTOCOL = declareProtocol({
  id: '/murmuration/round-weights/1.0.0',
  callers,
  request: versioned(cborCodec(z.object({ v, model: uidText, digest, offset: amount }), PART)),
  reply: bytesCodec(PART.maxBytes),
  timeoutMs: 30_000,
  maxConcurrentPerPeer: 8,
  isFrequent: true,
});

/** Asks another collector for an item, and waits until it has it. The reply is the bytes of the item, or empty if it will not come. */
export const ROUND_SUMS_PROTOCOL = declareProtocol({
  id: '/murmuration/round-sums/1.0.0',
  callers,
  request: versioned(cborCodec(wantedSchema.extend({ v, model: uidText }), PART)),
  reply: bytesCodec(PART.maxBytes),
  timeoutMs: 30_000,
  maxConcurrentPerPeer: 8,
  isFrequent: true,
});
