const ROUNDS = 6;
/** Narrower halves mix badly. */
const MIN_HALF_BITS = 3;

/**
 * A shuffle of the numbers below `size`, of which any place can be computed alone: a Feistel network, applied until the result is in range
 * (Black and Rogaway 2002). Not for secrets.
 * @param key at least 24 bytes, such as a hash
 * @returns the number at a place below `size`
 */
export function permutationOf(size: number, key: Buffer): (place: number) => number {
  const half = Math.max(MIN_HALF_BITS, Math.ceil((32 - Math.clz32(size - 1)) / 2));
  const mask = (1 << half) - 1;
  const keys = Int32Array.from({ length: ROUNDS }, (_, round) => key.readInt32LE(4 * round));
  return (place) => {
    let value = place;
    do {
      let left = value >>> half;
      let right = value & mask;
      for (let round = 0; round < ROUNDS; round++) {
        const next = left ^ (mixed(right + (keys[round] as number)) & mask);
        left = right;
        right = next;
      }
      value = ((left << half) | right) >>> 0;
    } while (value >= size);
    return value;
  };
}

/** The last step of MurmurHash3. */
function mixed(value: number): number {
  const a = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const b = Math.imul(a ^ (a >>> 13), 0xc2b2ae35);
  return b ^ (b >>> 16);
}
