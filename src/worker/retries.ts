/** Decides whether a worker tries again after an error, and what it tells the lender. Pure. */

import { errorMessage } from '../lib/base/index.ts';
import { MalformedError } from '../lib/codec/index.ts';
import { ModelError } from '../ml/data/index.ts';
import { PretrainedError } from '../ml/pretrained/index.ts';
import { shown } from '../network/joint/index.ts';
import { RequestError, type WorkerRefusal } from '../network/overlay/index.ts';
import { LEAVE, TaskError, TELL_OWNER, WorkerError } from './errors.ts';

const second = 1000;
/** In a row, without a result between them. */
const MAX_FAILED_TASKS = 3;
export const ASK_AGAIN = "Ask the Model's owner for a new invitation.";

interface Rule {
  readonly message: (detail: string) => string;
  readonly fix: string;
  /** How long the refusal may last. */
  readonly patienceMs: number;
}

const RULES: Readonly<Record<Exclude<WorkerRefusal, 'not-host'> | 'unknown-host', Rule>> = {
  expired: { message: () => 'The invitation has expired.', fix: ASK_AGAIN, patienceMs: 0 },
  dropped: {
    message: (detail) => `The host has dropped this worker. It says: ${detail}`,
    fix: `If you have used a GPU, test it with murmur check-gpu. ${ASK_AGAIN}`,
    patienceMs: 0,
  },
  release: {
    message: (detail) => `The host runs another release. It says: ${detail}`,
    fix: 'Run the release of the host. The invitation and the cache stay valid.',
    patienceMs: 0,
  },
  // A host may not have the newest charter yet.
  'not-invited': {
    message: () => 'The invitation was revoked, or has not reached the host.',
    fix: ASK_AGAIN,
    patienceMs: 15 * second,
  },
  // After a power cut, the host needs 40 s to find that the earlier connection is dead.
  duplicate: {
    message: () => 'Another worker is running with this invitation.',
    fix: 'Stop it, or ask for one invitation for each worker. If it is not yours, have the owner revoke this one.',
    patienceMs: 50 * second,
  },
  'unknown-host': {
    message: () => 'The peer at the address is not a validator that the invitation names.',
    fix: ASK_AGAIN,
    patienceMs: 600 * second,
  },
};

const endless = (message: string): Rule => ({
  message: () => message,
  fix: LEAVE,
  patienceMs: Number.POSITIVE_INFINITY,
});

/** The chain says when an enlistment is over. A host refuses too while its operator is away, or has not read the deposit. */
const ENLISTED_RULES: typeof RULES = {
  expired: endless("The host's operator has not renewed the admission."),
  'not-invited': endless('The host does not admit this worker now.'),
  'unknown-host': endless('The peer at the address is not a validator that the offer names.'),
  dropped: { ...RULES.dropped, fix: `If you have used a GPU, test it with murmur check-gpu. ${LEAVE}` },
  release: { ...RULES.release, fix: 'Run the release of the host. The deposit and the cache stay valid.' },
  duplicate: {
    ...RULES.duplicate,
    message: () => 'Another worker is running with this file.',
    fix: 'Stop it, or enlist once for each worker. If it is not yours, run murmur worker leave at once.',
  },
};

export interface Retry {
  readonly message: string;
  /** Whether to try the next address. A copied invitation must not look for a host that has not seen the original. */
  readonly moves: boolean;
}

export class Retries {
  /** The lasting refusal of each address. */
  readonly #refusals = new Map<string, { readonly code: string; readonly since: number }>();
  readonly #rules: typeof RULES;
  #failedTasks = 0;

  constructor(isEnlisted: boolean) {
    this.#rules = isEnlisted ? ENLISTED_RULES : RULES;
  }

  onConnected(): void {
    this.#refusals.clear();
  }

  onResult(): void {
    this.#failedTasks = 0;
  }

  /** @param now monotonic ms @throws WorkerError if the worker must end, or an unexpected error itself */
  after(error: unknown, address: string, now: number): Retry {
    const failed = asTaskError(error);
    if (failed !== undefined) {
      if (++this.#failedTasks >= MAX_FAILED_TASKS) throw failed;
      return { message: `${failed.message} Trying again.`, moves: true };
    }
    if (!(error instanceof RequestError)) throw error;
    const { code } = error;
    const detail = shown(error.detail, 300);
    const last = this.#refusals.get(address);
    const since = last?.code === code ? last.since : now;
    this.#refusals.set(address, { code, since });
    if (!Object.hasOwn(RULES, code)) {
      const what = error.kind === 'refused' ? `The host at ${address} refuses` : `No connection to ${address}`;
      return { message: `${what}: ${detail.replace(/\.$/, '')}. Trying again.`, moves: true };
    }
    const { message, fix, patienceMs } = this.#rules[code as keyof typeof RULES];
    if (now - since >= patienceMs) throw new WorkerError(message(detail), fix);
    const limit = Number.isFinite(patienceMs) ? ` for ${patienceMs / second} s` : '';
    return { message: `${message(detail)} Trying again${limit}.`, moves: code !== 'duplicate' };
  }
}

function asTaskError(error: unknown): TaskError | undefined {
  if (error instanceof TaskError) return error;
  const refused = (why: string): TaskError =>
    new TaskError(`Refused what the host has sent: ${shown(why, 400).replace(/\.$/, '')}.`, TELL_OWNER);
  if (error instanceof RequestError && error.kind === 'too-large' && error.code === '')
    return refused(`it is too large (${error.detail})`);
  const isInvalid = [MalformedError, ModelError, PretrainedError].some((kind) => error instanceof kind);
  return isInvalid ? refused(errorMessage(error)) : undefined;
}
