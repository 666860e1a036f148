import { unlessMalformed } from '../../lib/codec/index.ts';
import type { WeightsIn } from '../../network/overlay/index.ts';
import { ROUND_NOTES_PROTOCOL } from '../learn/loops/common-rounds/protocols.ts';

/** The weights of small models travel within the notes of common rounds, and must not pass for votes. */
export const attachedWeights: WeightsIn = (protocol, message) => {
  if (protocol !== ROUND_NOTES_PROTOCOL.id) return 0;
  // Most letters have none, and need not be decoded twice.
  if (!Buffer.from(message.buffer, message.byteOffset, message.byteLength).includes('attached')) return 0;
  const notes = unlessMalformed(() => ROUND_NOTES_PROTOCOL.request.decode(message))?.letter?.notes ?? [];
  return notes.reduce((sum, { attached }) => sum + (attached?.byteLength ?? 0), 0);
};
