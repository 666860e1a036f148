import type { Logger } from 'pino';
import type { Hex } from '../../market/chain/index.ts';
import {
  awaitsResult,
  Board,
  type Body,
  draftOf,
  type Facts,
  isNeeded,
  nextStep,
  objectionTo,
  type PayRules,
  type Proposed,
  rulesOf,
  type Sheet,
  type StatementVotes,
  type Step,
  signMessage,
  triesForgers,
} from '../../market/settlement/index.ts';
import type { ChainCharter, Identity } from '../../network/membership/index.ts';
import type { Vote } from '../../network/trust/index.ts';
import type { Attestations } from './attestations.ts';
import type { Books } from './books.ts';
import type { Voter, Voters } from './voters.ts';

/** From this turn on, only the results of jobs are attested. Another version that cannot be fetched must not delay the pay. */
const RESULTS_ONLY_TURN = 3;

export interface BallotOptions {
  readonly identity: Identity;
  readonly voters: Pick<Voters, 'all' | 'of' | 'isPaired'>;
  readonly books: Pick<Books, 'statements'>;
  readonly attestations: Pick<Attestations, 'offer' | 'isChecked'>;
  readonly sheet: (chain: ChainCharter, period: number) => Sheet;
  /** Signs through the signer. */
  readonly sign: (vote: Vote) => Promise<Uint8Array>;
  readonly log: Logger;
}

/** This validator's part in the statement of one period. */
export class Ballot {
  readonly board: Board;
  /** Whether it sees no need for a statement. */
  isIdle = false;
  /** The rules of pay. Undefined until the sheets have arrived. */
  rules: PayRules | undefined;
  readonly #options: BallotOptions;
  /** By proposal: the last reason not to sign it. */
  readonly #objections = new Map<Proposed, string>();
  #signingFailedIn: number | undefined;

  constructor(votes: StatementVotes, options: BallotOptions) {
    this.board = new Board(votes);
    this.#options = options;
  }

  get period(): number {
    return this.board.votes.electorate.period;
  }

  /** Whether enough voters take part. */
  get hasQuorum(): boolean {
    return this.board.votes.electorate.isQuorum(this.board.sheets().keys());
  }

  /** Why no statement was certified, as far as this validator knows. */
  get obstacle(): string {
    if (!this.hasQuorum)
      return 'validators with a third of the deposits have not taken part; see whether they run and are connected';
    const upgraded = [...this.board.sheets()].flatMap(([key, { rules }]) => (rules === undefined ? [] : [key]));
    if (this.rules === 2 && !this.board.votes.electorate.isQuorum(upgraded))
      return 'too few know the rules of pay that are in force; upgrade the validators of release 0.3.0, or start those that are missing';
    const objection = [...this.#objections.values()].at(-1);
    return objection === undefined
      ? 'too few have signed; see the logs of the signers'
      : `in the last proposal, ${objection}`;
  }

  /** Takes all steps that are due. @param turn by the clock; see `turnAt` */
  async act(chain: ChainCharter, turn: number): Promise<void> {
    const { identity, voters, sheet, attestations } = this.#options;
    const { board } = this;
    const { electorate } = board.votes;
    const self = voters.of(identity.peerId);
    this.isIdle = self === undefined || electorate.weightOf([self.key]) === 0;
    if (self === undefined) return;
    if (!this.isIdle && !board.hasSheetOf(self.key)) this.#post({ kind: 'sheet', sheet: sheet(chain, this.period) });
    const hasSheets = this.hasQuorum && (turn >= 0 || electorate.keys.every((key) => board.hasSheetOf(key)));
    this.rules = hasSheets ? rulesOf({ electorate, sheets: board.sheets() }) : undefined;
    if (this.isIdle) return;
    const { versions, isComplete } = attestations.offer();
    if (this.rules === undefined) return;
    const facts = { ...this.#facts(chain, versions), rules: this.rules };
    const draft = draftOf(facts, triesForgers(turn));
    this.isIdle = isComplete && !isNeeded(facts, draft);
    if (awaitsResult(facts, draft, turn)) return;
    const accepts = (proposed: Proposed, isApproved: boolean) => this.#accepts(proposed, facts, isApproved);
    const next = (): Step | undefined => nextStep(board, { self: self.key, turn: Math.max(0, turn), accepts });
    for (let step = next(); step !== undefined; step = next()) {
      if (step.kind === 'vote') return this.#vote(step.version, self, turn);
      if (step.kind !== 'proposal') {
        if (!this.#post(step)) return;
        continue;
      }
      const own = { ...draft, versions: draft.versions.filter(({ job }) => job !== 0 || turn < RESULTS_ONLY_TURN) };
      const proposed = step.again ?? (isComplete && isNeeded(facts, own) ? board.votes.proposalOf(own) : undefined);
      if (proposed === undefined || !this.#post({ kind: 'proposal', turn: step.turn, ...proposed })) return;
    }
  }

  #facts(chain: ChainCharter, versions: Facts['versions']): Facts {
    const { voters, books } = this.#options;
    const earlier = books.statements
      .map(({ statement, accounts }) => ({ period: statement.period, accounts }))
      .filter(({ period }) => period < this.period);
    const { electorate } = this.board.votes;
    const { isPaired } = voters;
    return { chain, electorate, workers: voters.all(), isPaired, sheets: this.board.sheets(), earlier, versions };
  }

  #accepts(proposed: Proposed, facts: Facts, isApproved: boolean): boolean {
    const { attestations, log } = this.#options;
    const { members, verdicts } = proposed.statement;
    const objection = objectionTo({ members, verdicts, ...proposed.accounts }, facts, {
      isChecked: (version) => attestations.isChecked(version),
      isApproved,
    });
    if (objection !== undefined && objection !== this.#objections.get(proposed))
      log.debug({ period: this.period, objection }, 'a proposed statement is not approved for now');
    if (objection === undefined) this.#objections.delete(proposed);
    else this.#objections.set(proposed, objection);
    return objection === undefined;
  }

  /** After a refusal, the signer is asked again in the next turn. */
  async #vote(version: Hex, { stakeKey }: Voter, turn: number): Promise<void> {
    const { sign, log } = this.#options;
    if (this.#signingFailedIn === turn) return;
    try {
      this.#post({ kind: 'vote', version, signature: await sign(this.board.votes.voteFor(version, stakeKey)) });
    } catch (error) {
      this.#signingFailedIn = turn;
      log.warn({ err: error, period: this.period }, 'could not sign a statement');
    }
  }

  #post(body: Body): boolean {
    const { identity, voters } = this.#options;
    const bytes = signMessage({ network: this.board.votes.network, period: this.period, body }, identity);
    return this.board.add(bytes, voters.of, Number.POSITIVE_INFINITY);
  }
}
