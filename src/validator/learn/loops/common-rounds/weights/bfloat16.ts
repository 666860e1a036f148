/**
 * Lets weights that were trained in bfloat16 travel with 16 bits, without any loss. Such a number is a float32 whose lower half is 0, so the
 * bits tell the type, and members need not agree on it. Pure.
 *
 * A narrowed message has a byte for each block, which is 1 if the block has only upper halves, and then the blocks. It is always shorter
 * than the weights, whose length the receiver knows.
 */

/** Tensors of other types, such as norms in float32, cost only the blocks that they touch. */
const BLOCK_BYTES = 4096;

/** The same array if that is not shorter. */
export function narrowed(weights: Uint8Array): Uint8Array {
  const from = viewOf(weights);
  const flags = Uint8Array.from({ length: blocksIn(weights.length) }, (_, block) =>
    Number(isNarrow(from, block * BLOCK_BYTES)),
  );
  const bytes = lengthOf(flags, weights.length);
  if (bytes >= weights.length) return weights;
  const message = new Uint8Array(bytes);
  const into = viewOf(message);
  message.set(flags);
  let end = flags.length;
  for (const [block, flag] of flags.entries()) {
    const first = block * BLOCK_BYTES;
    if (flag === 0) message.set(weights.subarray(first, first + BLOCK_BYTES), end);
    else
      for (let at = 0; at < BLOCK_BYTES; at += 4)
        into.setUint16(end + at / 2, from.getUint16(first + at + 2, true), true);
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
  const [from, into] = [viewOf(message), viewOf(weights)];
  let end = flags.length;
  for (const [block, flag] of flags.entries()) {
    const first = block * BLOCK_BYTES;
    if (flag === 0) weights.set(message.subarray(end, end + BLOCK_BYTES), first);
    else
      for (let at = 0; at < BLOCK_BYTES; at += 4)
        into.setUint16(first + at + 2, from.getUint16(end + at / 2, true), true);
    end += BLOCK_BYTES >> flag;
  }
  return weights;
}

function isNarrow(weights: DataView, first: number): boolean {
  if (first + BLOCK_BYTES > weights.byteLength) return false;
  for (let at = first; at < first + BLOCK_BYTES; at += 4) if (weights.getUint16(at, true) !== 0) return false;
  return true;
}

const blocksIn = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES);
const lengthOf = (flags: Uint8Array, bytes: number): number =>
  flags.reduce((left, flag) => left - (flag * BLOCK_BYTES) / 2, blocksIn(bytes) + bytes);
const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView => new DataView(buffer, byteOffset, length);
