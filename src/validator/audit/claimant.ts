import { AUDITED_SHARE, type CommitmentHead } from '../../network/audit/index.ts';
import type { Identity } from '../../network/membership/index.ts';
import { type ProtocolServer, Refusal, serve } from '../../network/overlay/index.ts';
import type { AuditDrain } from './audit-drain.ts';
import { type AuditedLearner, audited, type Task } from './audited-task.ts';
import { OwnClaims } from './own-claims.ts';
import { AUDIT_PROTOCOL, type Drawn, type Opened } from './protocol.ts';

/** Claims that an auditor may ask for at once: all that it draws from a new validator. */
const BURST = 32;
/** After that it may ask for this many times what it should draw. */
const SLACK = 10;

export interface ClaimantOptions {
  readonly identity: Identity;
  readonly task: (uid: string) => Task | undefined;
  readonly runOf: (learner: AuditedLearner) => number | undefined;
  /** Undefined while this validator is not a member. */
  readonly signer: () => Pick<CommitmentHead, 'network' | 'stakeKey'> | undefined;
  readonly isAuditor: (peer: string) => boolean;
  /** Number of this validator's auditors. */
  readonly auditors: () => number;
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
  readonly onAnswer: (model: string, outcome: 'opened' | 'gone' | 'busy') => void;
}

/** What one learner has claimed, and what auditors have asked of it. */
interface Account {
  readonly claims: OwnClaims;
  /** By auditor: requests that new claims have not made up for yet. Each has its own, so none can use up that of another. */
  readonly asked: Map<string, number>;
}

/** This validator's side of its audits: commits to its claims, and opens those that auditors draw. */
export class Claimant {
  readonly #options: ClaimantOptions;
  readonly #accounts = new WeakMap<AuditedLearner, Account>();

  constructor(options: ClaimantOptions) {
    this.#options = options;
  }

  /** Gets the new claims of a model from its learner. */
  async take(uid: string): Promise<void> {
    await this.#account(uid)?.claims.take();
  }

  /** See ModelReport.commitment. */
  commitment(uid: string): Uint8Array | undefined {
    const signer = this.#options.signer();
    return signer && this.#account(uid)?.claims.commit(signer, this.#options.task(uid)?.model.generation);
  }

  /** Opens the claims that auditors ask for. The drain waits for these answers when the validator stops. */
  answerAuditors(overlay: ProtocolServer, drain: Pick<AuditDrain, 'track'>): void {
    const admits = this.#options.isAuditor;
    serve(overlay, AUDIT_PROTOCOL, (drawn, from) => drain.track(this.answer(drawn, from)), { admits });
  }

  /** Answers the request of an auditor. @throws Refusal */
  async answer(drawn: Drawn, from: string): Promise<Opened> {
    const { task, onAnswer } = this.#options;
    const account = this.#account(drawn.model);
    const name = task(drawn.model)?.model.name;
    if (account === undefined || name === undefined)
      throw new Refusal('not-here', 'this validator makes no claims about the model, or not yet');
    const asked = account.asked.get(from) ?? 0;
    if (asked + 1 > BURST) {
      onAnswer(name, 'busy');
      throw new Refusal('busy', 'this auditor has asked for more claims than it can have drawn');
    }
    if (account.claims.has(drawn)) account.asked.set(from, asked + 1);
    const opened = await account.claims.open(drawn);
    onAnswer(name, opened === undefined ? 'gone' : 'opened');
    if (opened === undefined) throw new Refusal('not-here', 'this validator cannot repeat the update any more');
    const { claim, proof, state } = opened;
    return { claim, proof, state };
  }

  #account(uid: string): Account | undefined {
    const { identity, monotonic, runOf, auditors } = this.#options;
    const task = audited(this.#options.task(uid));
    const run = task && runOf(task.learner);
    if (task === undefined || run === undefined) return undefined;
    const known = this.#accounts.get(task.learner);
    if (known !== undefined) return known;
    const asked = new Map<string, number>();
    const onClaims = (count: number): void => {
      const earned = (count * SLACK * AUDITED_SHARE) / auditors();
      for (const [peer, requests] of asked) {
        if (requests > earned) asked.set(peer, requests - earned);
        else asked.delete(peer);
      }
    };
    const account = { claims: new OwnClaims({ task, run, identity, monotonic, onClaims }), asked };
    this.#accounts.set(task.learner, account);
    return account;
  }
}
