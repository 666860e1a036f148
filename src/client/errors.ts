/** Errors that say what was tried, why it failed and how to fix it. */

/** Whether it was tried and failed, the input is wrong, or the time was over. */
type FailureKind = 'failed' | 'misused' | 'timedOut';

/** An error that the user can act on. `message` says what was tried and why it failed, `fix` what to do about it. */
export class CommandError extends Error {
  readonly kind: FailureKind;
  readonly fix: string | undefined;

  constructor(kind: FailureKind, message: string, fix?: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'CommandError';
    this.kind = kind;
    this.fix = fix;
  }
}

/** The command ran and failed. */
export const failed = (message: string, fix?: string, cause?: unknown): CommandError =>
  new CommandError('failed', message, fix, cause);

/** The command line or its input is wrong. */
export const usageError = (message: string, fix?: string): CommandError => new CommandError('misused', message, fix);

/** The command stopped waiting. What it waited for may still happen. */
export const timedOut = (message: string, fix?: string): CommandError => new CommandError('timedOut', message, fix);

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

function codeOf(error: Error): string | undefined {
  const { code } = error as { readonly code?: unknown };
  return typeof code === 'string' ? code : undefined;
}
