/**
 * Lets weights that were trained in bfloat16 travel with 16 bits, without any loss. Such a number is a float32 whose lower half is 0, so the
 * bits tell the type, and members need not agree on it. Pure.
 *
 * A narrowed message has a byte for each block, which is 1 if the block has only upper halves, and then the blocks. It is always shorter
 * than the weights, whose length the receiver knows.
 */
import { fitsBfloat16, narrowInto, widenInto } from '../../../../../lib/codec/index.ts';

/** Tensors of other types, such as norms in float32, cost only the blocks that they touch. */
const BLOCK_BYTES = 4096;

/** The same array if that is not shorter. */
export function narrowed(weights: Uint8Array): Uint8Array {
  const flags = Uint8Array.from({ length: blocksIn(weights.length) }, (_, block) =>
    Number((block + 1) * BLOCK_BYTES <= weights.length && fitsBfloat16(blockOf(weights, block))),
  );
  const bytes = lengthOf(flags, weights.length);
  if (bytes >= weights.length) return weights;
  const message = new Uint8Array(bytes);
  message.set(flags);
  let end = flags.length;
  for (const [block, flag] of flags.entries()) {
    if (flag === 0) message.set(blockOf(weights, block), end);
    else narrowInto(message.subarray(end), blockOf(weights, block));
    end += BLOCK_BYTES >> flag;
  }
  return message;
}

/** The reverse, for a message of a peer. Undefined unless it has weights of so many bytes. */
export function widened(message: Uint8Array, bytes: number): Uint8Array | undefined {
  if (message.length >= bytes) return message.length === bytes ? message : undefined;
  const flags = message.subarray(0, blocksIn(bytes));
  const isWhole = (block: number): boolean => (block + 1) * BLOCK_BYTES <= bytes;
  if (flags.some((flag, block) => flag > Number(isWhole(block))) || lengthOf(flags, bytes) !== message.length)
    return undefined;
  const weights = new Uint8Array(bytes);
  let end = flags.length;
  for (const [block, flag] of flags.entries()) {
    const sent = message.subarray(end, end + (BLOCK_BYTES >> flag));
    if (flag === 0) weights.set(sent, block * BLOCK_BYTES);
    else widenInto(blockOf(weights, block), sent);
    end += sent.length;
  }
  return weights;
}

const blockOf = (weights: Uint8Array, block: number): Uint8Array =>
  weights.subarray(block * BLOCK_BYTES, (block + 1) * BLOCK_BYTES);
const blocksIn = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES);
const lengthOf = (flags: Uint8Array, bytes: number): number =>
  flags.reduce((left, flag) => left - (flag * BLOCK_BYTES) / 2, blocksIn(bytes) + bytes);
