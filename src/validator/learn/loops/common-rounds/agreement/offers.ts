import { type TypedShape, typesOf, withTypes } from '../../../../../lib/codec/index.ts';
import type { ScaleLast } from '../rules/calibration.ts';
import { nextState } from '../rules/next-state.ts';
import { openingState } from '../rules/opening.ts';
import { type Average, type Contribution, type Part, pool, type Term } from '../rules/parts.ts';
import { withSpent } from '../rules/spent-steps.ts';
import { digestsOf, idOf, judges, type RunRules, type State } from '../rules/state.ts';
import { addTotals } from '../rules/test-totals.ts';
import { addChanges, distanceOf } from '../weights/arithmetic.ts';
import { type DownloadsOptions, obtain } from '../weights/downloads.ts';
import type { FewBits } from '../weights/few-bits.ts';
import { serverStep } from '../weights/server-step.ts';
import { roundToTypes, type Shapes, scaleLastLayer } from '../weights/tensors.ts';
import { type Group, voterOf } from './group.ts';
import type { Notary, Signed } from './notes.ts';

export type Offer = Signed<'offer'>;
/** An offer whose weights are here, or are left to collectors. Only in the second case can `weights` name a packed change. */
export type Delivered = Offer & Part;

export interface OffersOptions extends DownloadsOptions {
  readonly group: Group;
  readonly self: string;
  readonly notary: Notary;
  readonly rules: RunRules;
  readonly shapes: Shapes;
  /** Absent if changes travel exactly. */
  readonly fewBits?: FewBits | undefined;
  /** The result of the last round; undefined in round 0. */
  readonly last: State | undefined;
  /** Runs work in the background, until the round ends or the returned function is called. */
  readonly spawn: (work: (signal: AbortSignal) => Promise<void>) => () => void;
  readonly onDelivered: (peer: string) => void;
}

/** The offers of one round. It gets their weights, and computes what they add up to. */
export class Offers {
  /** What offers of this round must name as `after`. */
  readonly after: string | undefined;
  readonly #options: OffersOptions;
  readonly #pending = new Map<string, { readonly offer: Offer; readonly cancel: () => void }>();
  readonly #delivered = new Map<string, Delivered>();
  readonly #named = new Set<string>();
  /** By the id of the state that they gave. */
  readonly #counted = new Map<string, readonly Delivered[]>();
  /** The offers that count without their weights. Undefined once each member adds up all weights itself. */
  #deferred: Offer[] | undefined;

  constructor(options: OffersOptions) {
    this.#options = options;
    this.after = options.last && idOf(options.last);
    this.#deferred = options.last && [];
  }

  get areDeferred(): boolean {
    return this.#deferred !== undefined;
  }

  /** Whether it is an offer of this round that keeps the voters from using collectors. */
  needsFetching(offer: Offer): boolean {
    return offer.coin === undefined && this.fits(offer) && voterOf(this.#options.group, offer.author) !== undefined;
  }

  /** From now on, an offer counts only when its weights are here. */
  fetchAll(): void {
    const deferred = this.#deferred ?? [];
    this.#deferred = undefined;
    for (const offer of deferred) this.#beginFetch(offer);
  }

  get notes(): readonly Offer[] {
    return [...this.#delivered.values(), ...[...this.#pending.values()].map(({ offer }) => offer)];
  }

  /** The digests that the offers name. */
  get named(): readonly string[] {
    return [...this.#named];
  }

  of(peer: string): Delivered | undefined {
    return this.#delivered.get(peer);
  }

  /** Those of the voters, in their order. */
  get delivered(): readonly Delivered[] {
    return this.#options.group.voters.flatMap(({ peerId }) => this.of(peerId) ?? []);
  }

  /** The offers from whose weights this member has computed a state, if owners judge each other. */
  countedIn(state: State): readonly Delivered[] {
    return this.#counted.size === 0 ? [] : (this.#counted.get(idOf(state)) ?? []);
  }

  fits({ round, after, start }: Offer): boolean {
    const { last } = this.#options;
    return round === (last?.round ?? 0) && after === this.after && (start === undefined) !== (last === undefined);
  }

  /** The first offer of an author whose weights arrive stays. A follower may turn to another seat. @returns whether it is kept */
  add(offer: Offer): boolean {
    const { author, at, via } = offer;
    const { self, group, onDelivered } = this.#options;
    const [pending, known] = [this.#pending.get(author), this.of(author)];
    const hasTurned = voterOf(group, author) === undefined && via !== known?.via && known?.via !== self;
    if (!this.fits(offer) || at <= ((pending?.offer ?? known)?.at ?? -1) || (known && !hasTurned)) return false;
    pending?.cancel();
    if (offer.weights !== undefined) this.#named.add(offer.weights);
    const name = voterOf(group, author)?.name;
    if (this.#deferred === undefined || offer.coin === undefined || name === undefined) {
      this.#beginFetch(offer);
      return true;
    }
    this.#deferred.push(offer);
    this.#pending.delete(author);
    this.#delivered.set(author, { ...offer, name, length: offer.weights === undefined ? 0 : (offer.changed ?? 0) });
    onDelivered(author);
    return true;
  }

  #beginFetch(offer: Offer): void {
    const { author } = offer;
    this.#delivered.delete(author);
    const cancel = this.#options.spawn(async (signal) => void (await this.fetch(offer, author, signal)));
    this.#pending.set(author, { offer, cancel });
  }

  /** @throws the disk's error, or the signal's reason */
  async fetch(offer: Offer, source: string, signal: AbortSignal): Promise<Delivered> {
    const { group, self, onDelivered } = this.#options;
    const { author, envelope } = offer;
    const known = this.of(author);
    if (known !== undefined && Buffer.compare(known.envelope.body, envelope.body) === 0) return known;
    const name = voterOf(group, author)?.name;
    const got = await this.#obtain(name === undefined && offer.via !== self ? {} : offer, source, signal);
    signal.throwIfAborted();
    const delivered = { ...offer, name: name ?? author, ...got };
    if (this.of(author) === undefined) this.#delivered.set(author, delivered);
    this.#pending.delete(author);
    onDelivered(author);
    return delivered;
  }

  /**
   * The state after a round with these offers; undefined if none has a usable start.
   * @param add adds changes to the last result, in the place of this member
   * @throws the disk's error, or that of `add`
   */
  async resultOf(
    offers: readonly Delivered[],
    add?: (terms: readonly Term[]) => Promise<string>,
  ): Promise<State | undefined> {
    const { last, rules, store, notary, fewBits } = this.#options;
    if (last !== undefined) {
      const addHere = async (terms: readonly Term[]): Promise<string> => {
        const sum = await addChanges(store, last.result.digest, terms);
        // Other members may have got this sum from collectors.
        return fewBits && offers.every(({ coin }) => coin) ? fewBits.roundSum(sum, last.result.digest) : sum;
      };
      const step: Average = async (terms) => {
        const [base, { moments }] = [last.result.digest, last];
        const average = await (add ?? addHere)(terms);
        if (rules.server) return serverStep(store, rules.server, { base, average, moments });
        return { digest: await roundToTypes(store, average, this.#commonTypes(offers)) };
      };
      const scaleLast: ScaleLast = (digest, factor) => scaleLastLayer(this.#options, digest, factor);
      const state = { ...withSpent(await nextState(last, offers, rules, step, scaleLast), offers), after: idOf(last) };
      if (add === undefined && judges(rules)) this.#counted.set(idOf(state), offers);
      return state;
    }
    const starts = offers.flatMap((offer) => (offer.length === 0 ? notary.startIn(offer, rules.distrusted) : []));
    return openingState(starts, rules);
  }

  /** What a seat offers for itself and its followers together. Other owners never see the weights of one of them. */
  async withFollowers(own: Contribution): Promise<Contribution> {
    const { group, self, last, store } = this.#options;
    const parts = group.followers.flatMap(({ peerId }) => this.of(peerId) ?? []).filter(({ via }) => via === self);
    if (parts.length === 0 || last === undefined) return own;
    const all = [{ ...own, name: self, length: 0 }, ...parts];
    const { terms, rows, losses } = pool(all);
    const types = typesOf(this.#commonTypes(all));
    return {
      ...(terms.length > 0 && { weights: await addChanges(store, last.result.digest, terms) }),
      ...(rows !== undefined && { rows }),
      ...(types && { types }),
      ...(losses && { losses }),
      ...(own.late && { late: own.late }),
      ...(own.verdicts && { verdicts: own.verdicts }),
      ...(all.some(({ isHarmed }) => isHarmed) && { isHarmed: true }),
      ...(all.some(({ totals }) => totals) && { totals: addTotals(all.map(({ totals }) => totals)) }),
    };
  }

  /** One member can only keep a tensor in float32, which takes nothing from the others. */
  #commonTypes(parts: readonly Contribution[]): readonly TypedShape[] {
    const trained = parts.filter(({ weights }) => weights !== undefined);
    return withTypes(this.#options.shapes, ...trained.map(({ types }) => types));
  }

  /** In round 0, weights are measured against themselves. That gives 0 if their numbers are finite. */
  async #obtain(
    { weights, start, envelope }: Partial<Offer>,
    source: string,
    signal: AbortSignal,
  ): Promise<Pick<Part, 'weights' | 'length'>> {
    const { store, last, fewBits } = this.#options;
    if (last === undefined || weights === undefined) {
      let length = 0;
      for (const digest of digestsOf(start)) {
        await obtain(digest, source, this.#options, signal);
        length += await distanceOf(store, digest, last?.result.digest ?? digest);
      }
      return { length };
    }
    const offered = fewBits?.changes ?? store;
    if (envelope?.attached && !offered.has(weights)) await offered.put([envelope.attached], weights);
    await obtain(weights, source, { ...this.#options, store: offered }, signal);
    const whole = (await fewBits?.unpack(weights, last.result.digest)) ?? weights;
    return { weights: whole, length: await distanceOf(store, whole, last.result.digest) };
  }
}
