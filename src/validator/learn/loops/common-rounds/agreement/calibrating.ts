import { type Group, haveQuorum } from './group.ts';

/**
 * Which voters take a note with a factor for calibration, or with `recalls`. To a validator of an earlier release such a note is invalid, and the round would
 * never end. Each heading says what its sender knows at first hand, so two members that only dial out learn of each other.
 */
export class Calibrating {
  readonly #group: Group;
  readonly #self: string;
  readonly #told = new Map<string, string>();
  /** Those whose headings have no marks. */
  readonly #earlier = new Set<string>();

  constructor(group: Group, self: string) {
    this.#group = group;
    this.#self = self;
  }

  /** For the own heading: `1` or `0` for each voter. */
  get marks(): string {
    return this.#group.voters.map(({ peerId }) => Number(peerId === this.#self || this.#told.has(peerId))).join('');
  }

  hear(peer: string, marks: string | undefined): void {
    for (const peers of [this.#told, this.#earlier]) peers.delete(peer);
    if (marks === undefined) this.#earlier.add(peer);
    else this.#told.set(peer, marks);
  }

  /** False after a start, until enough voters have been heard to tell. */
  get isKnown(): boolean {
    return this.#earlier.size > 0 || this.isAgreed(() => false);
  }

  /** Whether all voters that are present take it, and are a quorum. */
  isAgreed(isPresent: (peer: string) => boolean): boolean {
    const { voters } = this.#group;
    const all = [this.marks, ...this.#told.values()];
    const known = new Set(voters.flatMap(({ peerId }, at) => (all.some((marks) => marks[at] === '1') ? peerId : [])));
    const takes = (peer: string): boolean => known.has(peer);
    return haveQuorum(this.#group, takes) && voters.every(({ peerId }) => takes(peerId) || !isPresent(peerId));
  }
}
