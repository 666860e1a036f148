/**
 * A version of the rules by which texts and chats become tokens. Version 1 is that of release 0.3.0. It has known errors, and is kept
 * unchanged to repeat what that release computes. See docs/adr/0043.
 */
export type Tokenization = 1 | 2;

/** The current version. */
export const TOKENIZATION = 2 satisfies Tokenization;

/** The number of tokens with which both sequences begin. */
export function commonLength(a: readonly number[], b: readonly number[]): number {
  const differing = b.findIndex((token, at) => token !== a[at]);
  return differing < 0 ? b.length : differing;
}
