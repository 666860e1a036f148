/** The bytes of all tokens. A token without any is never allowed, unless it is an end token. */
export interface Vocabulary {
  /** Each byte is one character. */
  readonly bytes: string;
  /** By token: where its bytes end. */
  readonly ends: Int32Array;
  readonly endTokens: readonly number[];
}

/** To a grammar's worker. `mask` is answered with an Int32Array. */
export type Command =
  /** `spec` is an AnswerSpec as JSON. Later matchers use its grammar. */
  | { readonly kind: 'compile'; readonly spec: string }
  /** It is answered with the EBNF of a spec, in code points. */
  | { readonly kind: 'write'; readonly spec: string }
  /** Without a token, it starts the matcher. */
  | { readonly kind: 'mask'; readonly matcher: number; readonly token?: number | undefined }
  | { readonly kind: 'release'; readonly matcher: number };
