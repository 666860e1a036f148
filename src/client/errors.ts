/** Exit codes, and errors that say what was tried, why it failed and how to fix it. */

/** Exit codes of all commands. Scripts rely on them. */
export const exitCodes = { done: 0, failed: 1, misused: 2, timedOut: 3 } as const;
export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

/** An error that the user can act on. `message` says what was tried and why it failed, `fix` what to do about it. */
export class CommandError extends Error {
  readonly exitCode: ExitCode;
  readonly fix: string | undefined;

  constructor(exitCode: ExitCode, message: string, fix?: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'CommandError';
    this.exitCode = exitCode;
    this.fix = fix;
  }
}

/** The command ran and failed: exit code 1. */
export const failed = (message: string, fix?: string, cause?: unknown): CommandError =>
  new CommandError(exitCodes.failed, message, fix, cause);

/** The command line or its input is wrong: exit code 2. */
export const usageError = (message: string, fix?: string): CommandError =>
  new CommandError(exitCodes.misused, message, fix);

/** The command stopped waiting: exit code 3. What it waited for may still happen. */
export const timedOut = (message: string, fix?: string): CommandError =>
  new CommandError(exitCodes.timedOut, message, fix);

/** The message of an error and of its causes, as one line without a stack. */
export function reasonOf(error: unknown): string {
  const messages: string[] = [];
  let at = error;
  for (let depth = 0; depth < 6 && at !== undefined && at !== null; depth += 1) {
    const text = at instanceof Error ? at.message || codeOf(at) || at.name : String(at);
    if (text !== '' && !messages.some((earlier) => earlier.includes(text))) messages.push(text);
    at = at instanceof AggregateError ? at.errors[0] : at instanceof Error ? at.cause : undefined;
  }
  return messages.join(': ').replace(/\s+/g, (blanks) => (blanks.includes('\n') ? ' ' : blanks));
}

/** Why a file cannot be read or written, such as `no such file or directory`, for a sentence that names the file. */
export function fileReason(error: unknown): string {
  // Node's messages are `CODE: reason, call 'path'`.
  const [, reason] =
    /^E[A-Z]+: (.{1,200}?), [a-z]+(?: '.*')?$/s.exec(error instanceof Error ? error.message : '') ?? [];
  return reason ?? reasonOf(error);
}

/** `flock-0: the volume is full`, without a full stop, to be used inside a sentence. */
export const withSource = (who: string, why: string): string => `${who}: ${why.replace(/\.$/, '')}`;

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
  error instanceof CommandError ? error.exitCode : exitCodes.failed;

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

function codeOf(error: Error): string | undefined {
  const { code } = error as { readonly code?: unknown };
  return typeof code === 'string' ? code : undefined;
}
