/** Parses a command line, runs the command and returns the exit code. */
import { CommanderError } from 'commander';
import { ChildFailed, exitCodeOf, exitCodes, explain } from './errors.ts';
import type { Io } from './io.ts';
import { createProgram } from './program.ts';

/** Runs one command. Never throws: errors are printed on `io.err`. */
export async function run(words: readonly string[], io: Io): Promise<number> {
  const program = createProgram(io);
  try {
    await program.parseAsync(words, { from: 'user' });
    return exitCodes.done;
  } catch (error) {
    // commander has already printed the usage error, the help or the version.
    if (error instanceof CommanderError) return error.exitCode === 0 ? exitCodes.done : exitCodes.misused;
    if (error instanceof ChildFailed) return error.exitCode;
    io.err.write(`${explain(error, words.includes('--debug'))}\n`);
    return exitCodeOf(error);
  }
}
