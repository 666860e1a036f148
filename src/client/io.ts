/** What the client needs from the program that uses it. */
export interface ClientIo {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Folder that relative paths start from. */
  readonly folder: string;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Resolves after the given time; rejects when the signal aborts. */
  readonly wait: (milliseconds: number, signal: AbortSignal) => Promise<void>;
  readonly signal: AbortSignal;
  /** Takes a sentence for the user that is neither a result nor an error. */
  readonly note: (line: string) => void;
}

/** For functions that take `-` as the name of a file. */
export interface InputIo extends ClientIo {
  /** All of standard input as text. */
  readonly readInput: () => Promise<string>;
  /** All of standard input as it is. */
  readonly readBytes?: () => Promise<Uint8Array>;
  /** Standard input as it arrives. */
  readonly readParts?: () => AsyncIterable<Uint8Array>;
}
