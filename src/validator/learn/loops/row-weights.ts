/** Others need no exact number. */
const DIGITS = 2;
/** Keeps the sum of a fleet within what a message can carry. */
const MAX_ROWS = 1e9;

export interface RowWeightsOptions {
  /** The validators of the own owner, this one included. */
  readonly members: () => readonly string[];
  /** Whether a peer is a seat of another owner. */
  readonly isForeign: (peer: string) => boolean;
}

/**
 * Lets each validator or owner count in proportion to its rows (`learning.weighByRows`), by the rule of Metropolis and Hastings: the model of
 * a smaller one counts less, and that of a larger one as much as that of an equal. So a false number gives no model more weight than it
 * has without this field. See ADR 64.
 */
export class RowWeights {
  readonly #options: RowWeightsOptions;
  readonly #claims = new Map<string, number | undefined>();
  #own: number | undefined;

  constructor(options: RowWeightsOptions) {
    this.#options = options;
  }

  /** The last update drew its batches from this number of rows. */
  trained(rows: number | undefined): void {
    this.#own = rows;
  }

  /** A peer has sent this number with its model. */
  heard(peer: string, rows: number | undefined): void {
    this.#claims.set(peer, rows);
  }

  /** The number to send to a peer. Towards other owners, a seat stands for its whole fleet. */
  claimTo(peer: string): number | undefined {
    if (this.#own === undefined) return undefined;
    const rows = this.#options.isForeign(peer) ? this.#ofFleet(this.#own) : this.#own;
    return Number(Math.round(rows).toPrecision(DIGITS));
  }

  /** 0..1: how much the model of a peer counts. */
  weightOf(peer: string): number {
    const [ours, theirs] = [this.claimTo(peer), this.#claims.get(peer)];
    return ours === undefined || theirs === undefined ? 1 : Math.min(1, theirs / ours);
  }

  /** Validators that have not sent a model here count as the mean of the others. */
  #ofFleet(own: number): number {
    const members = this.#options.members();
    const claims = members.flatMap((peer) => this.#claims.get(peer) ?? []);
    const known = claims.reduce((sum, rows) => sum + Math.min(rows, MAX_ROWS), own);
    return (known / (claims.length + 1)) * Math.max(1, members.length);
  }
}
