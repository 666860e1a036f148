/**
 * A version of the rules by which texts and chats become tokens. Versions 1 and 2 are those of releases 0.3.0 and 0.4.0. They have
 * known errors, and are kept unchanged to repeat what these releases compute. See ADR 43 and 123.
 */
export type Tokenization = 1 | 2 | 3;

/** The current version. */
export const TOKENIZATION = 3 satisfies Tokenization;

/** Version 3 changes only language models. The keys of stored embeddings have this one. */
export const ENCODER_TOKENIZATION = 2 satisfies Tokenization;

/** The number of tokens with which both sequences begin. */
export function commonLength(a: readonly number[], b: readonly number[]): number {
  const differing = b.findIndex((token, at) => token !== a[at]);
  return differing < 0 ? b.length : differing;
}
