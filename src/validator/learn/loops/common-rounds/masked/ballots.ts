/**
 * Ballots whose sum tells how many say yes, and that nobody can outweigh without knowing them. Pure.
 *
 * A ballot has a row of numbers for yes, and one for no. Its owner writes a secret *token* into one of them: the sequence a, ar, ar², … modulo
 * a prime, with random a and r. The shortest linear recurrence of a sum of k tokens has the length k. Numbers that are added blindly can make it
 * longer, but not shorter. So if both lengths add up to the number of voters, each liar has cast one vote.
 */
import { randomBytes } from 'node:crypto';
import { decodeWide, wideOf } from './rings.ts';

const PRIME = 2n ** 127n - 1n;

const secret = (): bigint => BigInt(`0x${randomBytes(32).toString('hex')}`) % PRIME;

/** A wide vector. @param vote undefined for a seat that only adds its masks */
export function ballotOf(vote: boolean | undefined, voters: number): Int32Array {
  const [token, ratio] = [[secret()], secret()];
  while (token.length < 2 * voters) token.push(((token.at(-1) as bigint) * ratio) % PRIME);
  return wideOf([true, false].flatMap((row) => token.map((one) => (row === vote ? one : 0n))));
}

/** How many say yes. Undefined unless the total has one vote for each voter. */
export function countOf(total: Int32Array, voters: number): number | undefined {
  const numbers = decodeWide(total);
  // Beyond these limits, a sum may have wrapped around.
  if (numbers.some((one) => one < 0n || one >= BigInt(voters) * PRIME)) return undefined;
  const [yes, no] = [tokensIn(numbers.slice(0, 2 * voters)), tokensIn(numbers.slice(2 * voters))];
  return yes + no === voters ? yes : undefined;
}

/** The length of the shortest linear recurrence, by the algorithm of Berlekamp and Massey without divisions. */
function tokensIn(row: readonly bigint[]): number {
  let [recurrence, earlier] = [[1n], [1n]];
  let [length, earlierError] = [0, 1n];
  for (let at = 0; at < row.length; at++) {
    const error = recurrence.reduce((sum, factor, back) => sum + factor * (row[at - back] ?? 0n), 0n) % PRIME;
    earlier = [0n, ...earlier];
    if (error === 0n) continue;
    const corrected = Array.from(
      { length: Math.max(recurrence.length, earlier.length) },
      (_, back) => (earlierError * (recurrence[back] ?? 0n) - error * (earlier[back] ?? 0n)) % PRIME,
    );
    if (2 * length <= at) [length, earlier, earlierError] = [at + 1 - length, recurrence, error];
    recurrence = corrected;
  }
  return length;
}
