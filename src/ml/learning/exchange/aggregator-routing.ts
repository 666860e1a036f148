import type { Learning } from '../../../api/index.ts';
import { seedOf } from '../../../lib/base/index.ts';
import type { Dispatch, Routing, RoutingOptions, View } from './routing.ts';
import type { Relation } from './strategy.ts';

const second = 1000;
const DEFAULTS = { waitSeconds: 10, silentSeconds: 30 } as const;
/** A silent peer is retried after this multiple of `silentSeconds`: it may be back and wait to be contacted. */
const RETRY_FACTOR = 10;

/**
 * Routing through aggregators. Members send their models up to the aggregator of their group. When all connected members have
 * answered, or after a wait, it sends the result down to them, and to the aggregator of another group.
 *
 * Aggregators are not elected by votes. A hash of model and peer id gives each group an order, and the first member that can be
 * reached and is not silent aggregates. Members need not be connected beforehand: sending connects them. While two members see
 * different aggregators, messages to the wrong one are refused, with no other effect.
 */
export class AggregatorRouting implements Routing {
  readonly #options: { readonly waitSeconds: number; readonly silentSeconds: number };
  readonly #groupsOf: (members: number) => number;
  readonly #init: RoutingOptions;
  /** The groups, with the members that they were made of. */
  #groups: { readonly of: readonly string[]; readonly groups: readonly (readonly string[])[] } = { of: [], groups: [] };
  /** Peers that were silent for too long or could not be reached, with the time of that. */
  readonly #silent = new Map<string, number>();
  /** Since when the present aggregator has sent nothing. */
  #quiet: { readonly leader: string; readonly since: number } = { leader: '', since: 0 };
  readonly #answered = new Set<string>();
  #roundSince: number | undefined;

  /** @param groupsOf number of groups for a number of members */
  constructor(options: Learning['aggregator'], groupsOf: (members: number) => number, init: RoutingOptions) {
    this.#options = { ...DEFAULTS, ...options };
    this.#groupsOf = groupsOf;
    this.#init = init;
  }

  next(view: View): readonly Dispatch[] {
    const { self, random } = this.#init;
    const group = this.#groupOf(self, view.members);
    const leader = this.#leaderOf(group, view);
    if (leader !== self) {
      this.#roundSince = undefined;
      this.#answered.clear();
      return view.isFree(leader) ? [{ way: 'up', to: [leader] }] : [];
    }
    this.#roundSince ??= view.now;
    const members = group.filter((peer) => peer !== self && view.neighbours.includes(peer));
    const isOver = view.now - this.#roundSince >= this.#options.waitSeconds * second;
    if (!isOver && !members.every((peer) => this.#answered.has(peer) || view.isConvicted?.(peer))) return [];
    this.#answered.clear();
    this.#roundSince = view.now;
    const others = this.#groups.groups
      .filter((one) => one !== group)
      .map((one) => one.find((peer) => !this.#isSilent(peer, view.now) && !view.isConvicted?.(peer)));
    const other = others[Math.floor(random() * others.length)];
    return [
      { way: 'down', to: members.filter(view.isFree) },
      ...(other === undefined || !view.isFree(other) ? [] : [{ way: 'peer', to: [other] } as const]),
    ];
  }

  relation(from: string, view: View): Relation {
    const { self } = this.#init;
    const group = this.#groupOf(self, view.members);
    const leader = this.#leaderOf(group, view);
    if (leader !== self) return from === leader ? 'leader' : 'stranger';
    if (group.includes(from)) return 'member';
    return view.members.includes(from) ? 'peer' : 'stranger';
  }

  heard(from: string, isJudged: boolean, now: number): void {
    this.#silent.delete(from);
    if (from === this.#quiet.leader) this.#quiet = { leader: from, since: now };
    if (isJudged) this.#answered.add(from);
  }

  failed(to: string, now: number): void {
    this.#silent.set(to, now);
  }

  #isSilent(peer: string, now: number): boolean {
    const since = this.#silent.get(peer);
    return since !== undefined && now - since < RETRY_FACTOR * this.#options.silentSeconds * second;
  }

  #groupOf(peer: string, members: readonly string[]): readonly string[] {
    if (this.#groups.of !== members) {
      const ranked = members
        .map((one) => ({ one, rank: seedOf(`${this.#init.uid}/${one}`) }))
        .toSorted((a, b) => a.rank - b.rank || (a.one < b.one ? -1 : 1))
        .map(({ one }) => one);
      const count = Math.max(1, Math.min(ranked.length, this.#groupsOf(ranked.length)));
      const groups = Array.from({ length: count }, (_, at) => ranked.filter((_one, rank) => rank % count === at));
      this.#groups = { of: members, groups };
    }
    return this.#groups.groups.find((group) => group.includes(peer)) ?? [];
  }

  #leaderOf(group: readonly string[], view: View): string {
    const { self } = this.#init;
    for (const peer of group) {
      if (view.isConvicted?.(peer)) continue;
      if (peer === self) break;
      if (this.#isSilent(peer, view.now)) continue;
      if (this.#quiet.leader !== peer) this.#quiet = { leader: peer, since: view.now };
      if (view.now - this.#quiet.since < this.#options.silentSeconds * second) return peer;
      this.#silent.set(peer, view.now);
    }
    return self;
  }
}
