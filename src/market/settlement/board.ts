import { type Evidence, evidenceOf, type SignedVote, verifyVote } from '../../network/trust/index.ts';
import type { Address, CertifiedStatement, Hex } from '../chain/index.ts';
import type { Proposed, StatementVotes } from './certificate.ts';
import { type Body, messageId, openMessage } from './messages.ts';
import type { Sheet } from './sheet.ts';

/** Two are kept, so that everybody learns of an author that contradicts itself. */
const MAX_PER_SLOT = 2;

export interface Voter {
  readonly key: Address;
  readonly stakeKey: string;
}

/** A proposal, an approval or a commit. */
export interface Stance {
  readonly key: Address;
  readonly turn: number;
  readonly version: Hex;
}

/** The messages about the statement of one period, from all voters. */
export class Board {
  readonly votes: StatementVotes;
  readonly stances: Readonly<Record<'proposal' | 'approval' | 'commit', Stance[]>> = {
    proposal: [],
    approval: [],
    commit: [],
  };
  /** By id, in the order of their arrival. */
  readonly messages = new Map<string, Uint8Array>();
  readonly signed: (SignedVote & { readonly key: Address; readonly version: Hex })[] = [];
  readonly #sheets = new Map<Address, Sheet | undefined>();
  readonly #proposed = new Map<Hex, Proposed>();
  readonly #slots = new Map<string, number>();

  constructor(votes: StatementVotes) {
    this.votes = votes;
  }

  /**
   * Adds a message, unless it is known, breaks a rule, or is not for this period or from one of its voters.
   * @param maxTurn later turns are ignored for now
   * @returns whether it was added
   * @throws MalformedError
   */
  add(bytes: Uint8Array, voterOf: (peerId: string) => Voter | undefined, maxTurn: number): boolean {
    const id = messageId(bytes);
    if (this.messages.has(id)) return false;
    const { network, period, author, body } = openMessage(bytes);
    const { electorate } = this.votes;
    const voter = voterOf(author);
    if (network !== this.votes.network || period !== electorate.period || voter === undefined) return false;
    const turn = 'turn' in body ? body.turn : 0;
    const slot = `${voter.key} ${body.kind} ${turn}`;
    const taken = this.#slots.get(slot) ?? 0;
    if (electorate.weightOf([voter.key]) === 0 || turn > maxTurn || taken >= MAX_PER_SLOT) return false;
    if (!this.#enter(voter, body)) return false;
    this.#slots.set(slot, taken + 1);
    this.messages.set(id, bytes);
    return true;
  }

  hasSheetOf(key: Address): boolean {
    return this.#sheets.has(key);
  }

  /** Without those of authors that have sent two. */
  sheets(): ReadonlyMap<Address, Sheet> {
    return new Map([...this.#sheets].flatMap(([key, sheet]) => (sheet === undefined ? [] : [[key, sheet]])));
  }

  proposed(version: Hex): Proposed | undefined {
    return this.#proposed.get(version);
  }

  /** The turns and versions for which a quorum has sent this kind, the latest first. */
  quorums(kind: 'approval' | 'commit'): readonly Stance[] {
    return [...Map.groupBy(this.stances[kind], ({ turn, version }) => `${turn} ${version}`).values()]
      .filter((stances) => this.votes.electorate.isQuorum(stances.map(({ key }) => key)))
      .flatMap((stances) => stances.slice(0, 1))
      .sort((a, b) => b.turn - a.turn);
  }

  certified(): CertifiedStatement | undefined {
    const { electorate } = this.votes;
    for (const [version, all] of Map.groupBy(this.signed, (one) => one.version)) {
      const proposed = this.#proposed.get(version);
      const each = [...new Map(all.map((one) => [one.key, one])).values()];
      if (proposed === undefined || !electorate.isQuorum(each.map(({ key }) => key))) continue;
      const signatures = each.map(({ vote, signature }) => ({ stakeKey: vote.voter, signature }));
      return { ...proposed, votingSet: electorate.digest, signatures };
    }
    return undefined;
  }

  /** The double votes among the messages. */
  evidence(): readonly Evidence[] {
    const plain = ({ vote, signature }: SignedVote): SignedVote => ({ vote, signature });
    return [...Map.groupBy(this.signed, ({ key }) => key).values()].flatMap(([a, b]) =>
      a === undefined || b === undefined ? [] : (evidenceOf(plain(a), plain(b)) ?? []),
    );
  }

  #enter({ key, stakeKey }: Voter, body: Body): boolean {
    if (body.kind === 'sheet') {
      this.#sheets.set(key, this.#sheets.has(key) ? undefined : body.sheet);
    } else if (body.kind === 'vote') {
      const signed = { vote: this.votes.voteFor(body.version, stakeKey), signature: body.signature };
      if (!verifyVote(signed)) return false;
      this.signed.push({ ...signed, key, version: body.version });
    } else if (body.kind === 'proposal') {
      const { turn, statement, accounts } = body;
      const version = this.votes.electorate.proposerOf(turn) === key ? this.votes.versionOf(body) : undefined;
      if (version === undefined) return false;
      this.#proposed.set(version, { statement, accounts });
      this.stances.proposal.push({ key, turn, version });
    } else {
      this.stances[body.kind].push({ key, turn: body.turn, version: body.version });
    }
    return true;
  }
}
