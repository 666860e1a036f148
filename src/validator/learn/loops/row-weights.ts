/** Others need no exact number. */
const DIGITS = 2;
/** Keeps the sum of a fleet within what a message can carry. */
const MAX_ROWS = 1e9;
/** A site that is larger by less than this factor loses too little to mention it. Rounding alone can make 110 of 105. */
const NOTABLY_LARGER = 1.25;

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

  /**
   * How much the weights of each of these peers count in a round of `code`, where the own ones count 1. The highest claims, as many as may
   * be lies, count like the next one. So a false number gives no peer more weight than an honest one has.
   *
   * For example, with 100 own rows, peers that claim 200 and a billion both count 2. With 400 own rows, a single peer with 100 counts 0.25,
   * or 1 if `isCommon`, since that peer cannot tell our 400 from a lie and counts us as 100.
   * @param isCommon whether the own number is limited too. Then all who average the same weights get the same result
   */
  weightsInRound(peers: readonly string[], isCommon: boolean): ReadonlyMap<string, number> {
    const claimed = this.claimTo(peers[0] ?? '');
    if (claimed === undefined) return new Map();
    const own = Math.max(1, claimed);
    const rowsOf = (peer: string): number => Math.max(1, this.#claims.get(peer) ?? own);
    const believed = mostBelieved(own, peers.map(rowsOf));
    const limit = isCommon ? believed : Math.max(own, believed);
    return new Map(peers.map((peer) => [peer, Math.min(rowsOf(peer), limit) / Math.min(own, limit)]));
  }

  /** Whether the own fleet, or the other owners, count notably fewer rows for this validator than it claims in rounds of `code`. */
  get isLimited(): boolean {
    const { members, isForeign } = this.#options;
    const heard = [...this.#claims.keys()];
    const fleet = heard.filter((peer) => members().includes(peer));
    // One that has not been heard may be as large.
    const groups = [heard.filter(isForeign), fleet.length === members().length - 1 ? fleet : []];
    return groups.some((peers) => {
      const own = this.claimTo(peers[0] ?? '') ?? 0;
      const claims = peers.map((peer) => this.#claims.get(peer) ?? own);
      return own > NOTABLY_LARGER * mostBelieved(own, claims);
    });
  }

  /** Validators that have not sent a model here count as the mean of the others. */
  #ofFleet(own: number): number {
    const members = this.#options.members();
    const claims = members.flatMap((peer) => this.#claims.get(peer) ?? []);
    const known = claims.reduce((sum, rows) => sum + Math.min(rows, MAX_ROWS), own);
    return (known / (claims.length + 1)) * Math.max(1, members.length);
  }
}

/** The highest number of rows that is left without those that may be lies. */
const mostBelieved = (own: number, claims: readonly number[]): number =>
  [own, ...claims].sort((a, b) => b - a)[Math.max(1, Math.floor(claims.length / 3))] ?? own;
