import { createInterface } from 'node:readline';

/** Reads lines from a terminal, with editing and history. While it is open, Ctrl-C does not end the command. */
export interface LinePrompt {
  /** Undefined after Ctrl-D, or Ctrl-C at the prompt. `cancelled` aborts on Ctrl-C before the next line is asked for. */
  ask(): Promise<{ readonly line: string; readonly cancelled: AbortSignal } | undefined>;
  close(): void;
}

export function linePrompt(input: NodeJS.ReadableStream, output: NodeJS.WritableStream): LinePrompt {
  const reader = createInterface({ input, output, prompt: '> ' });
  const lines = reader[Symbol.asyncIterator]();
  let turn: AbortController | undefined;
  let isClosed = false;
  reader.on('SIGINT', () => (turn === undefined ? reader.close() : turn.abort()));
  reader.on('close', () => {
    isClosed = true;
  });
  return {
    async ask() {
      turn = undefined;
      if (!isClosed) reader.prompt();
      const { done, value } = await lines.next();
      if (done) return undefined;
      turn = new AbortController();
      return { line: value, cancelled: turn.signal };
    },
    close: () => reader.close(),
  };
}
