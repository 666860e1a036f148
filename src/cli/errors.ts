/** What a failed command prints, and its exit code. */
import { CommandError, reasonOf } from '../client/errors.ts';

/** Exit codes of all commands. Scripts rely on them. */
export const exitCodes = { done: 0, failed: 1, misused: 2, timedOut: 3 } as const;
export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

/** The program that a command runs has failed, and has printed why. The command ends with the same exit code. */
export class ChildFailed extends Error {
  override readonly name = 'ChildFailed';
  readonly exitCode: number;

  constructor(exitCode: number) {
    super(`the program has ended with exit code ${exitCode}`);
    this.exitCode = exitCode;
  }
}

/** What a failed command prints on stderr: the reason, the fix on its own line, and the stack with --debug. */
export function explain(error: unknown, debug: boolean): string {
  const fix = error instanceof CommandError ? error.fix : undefined;
  const lines = [`murmur: ${error instanceof CommandError ? reasonWithCause(error) : reasonOf(error)}`];
  if (fix !== undefined) lines.push(`Fix: ${fix}`);
  if (debug && error instanceof Error) lines.push(stackOf(error));
  else if (isBug(error))
    lines.push('Fix: this is a bug in murmur. Run the command again with --debug and report its output.');
  return lines.join('\n');
}

/** Exit code for any thrown value. */
export const exitCodeOf = (error: unknown): ExitCode =>
  error instanceof CommandError ? exitCodes[error.kind] : exitCodes.failed;

/** Errors thrown by JavaScript itself, whose messages are not meant for users. */
function isBug(error: unknown): boolean {
  if (!(error instanceof Error)) return true;
  return [TypeError, ReferenceError, RangeError, SyntaxError].some((builtin) => error.constructor === builtin);
}

function reasonWithCause(error: CommandError): string {
  const why = error.cause === undefined ? '' : reasonOf(error.cause);
  return why === '' || error.message.includes(why) ? error.message : `${error.message.replace(/[.:]$/, '')}: ${why}`;
}

function stackOf(error: Error, depth = 0): string {
  const own = error.stack ?? error.message;
  return error.cause instanceof Error && depth < 6 ? `${own}\ncaused by: ${stackOf(error.cause, depth + 1)}` : own;
}
