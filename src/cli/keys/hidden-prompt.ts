import type { ReadStream } from 'node:tty';

/** Control keys, as a terminal in raw mode sends them. */
const enter: readonly string[] = ['\r', '\n', '\u0004'];
const interrupt = '\u0003';
const erase: readonly string[] = ['\u007f', '\b'];

/** Asks on a terminal without showing what is typed. Ctrl-C ends the command as usual. */
export function hiddenPrompt(
  input: ReadStream,
  output: Pick<NodeJS.WritableStream, 'write'>,
): (question: string) => Promise<string> {
  return async (question) => {
    output.write(question);
    input.setRawMode(true);
    try {
      return await readLine(input);
    } finally {
      input.setRawMode(false);
      input.pause();
      output.write('\n');
    }
  };
}

function readLine(input: ReadStream): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const typed: string[] = [];
  const onData = (data: Buffer | string): void => {
    for (const character of data.toString('utf8')) {
      if (enter.includes(character)) {
        resolve(typed.join(''));
        return;
      }
      if (character === interrupt) {
        // In raw mode, the terminal sends no signal by itself.
        process.kill(process.pid, 'SIGINT');
        reject(new Error('no password was entered'));
        return;
      }
      if (erase.includes(character)) typed.pop();
      else if (character >= ' ') typed.push(character);
    }
  };
  input.on('data', onData);
  input.resume();
  return promise.finally(() => input.off('data', onData));
}
