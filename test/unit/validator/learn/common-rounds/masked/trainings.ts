/** Gives each training of a simulation a step of its own, by which it is known again in parts and results. */
import type { Node } from '../simulation.ts';
import type { Observer } from './observer.ts';

/** Steps are 1 plus a multiple of this. */
const GRID = 1 / 512;

export interface TrainingsOptions {
  readonly nodes: readonly Node[];
  readonly ownerOf: (node: Node) => string;
  /** It is behind the first seat of its owner. */
  readonly follower: Node | undefined;
  readonly observer: Observer;
}

export class Trainings {
  readonly #options: TrainingsOptions;
  readonly #all: { readonly node: Node; readonly step: number; readonly base: Float32Array }[] = [];
  /** The results that learners have taken. */
  readonly #results = new Map<string, Float32Array>();

  constructor(options: TrainingsOptions) {
    this.#options = options;
  }

  watch(node: Node): void {
    const weights = (): Float32Array => node.weights.slice(0, this.#options.nodes.length);
    const get = (): number => {
      const step = 1 + GRID * (this.#all.length + 1);
      this.#all.push({ node, step, base: weights() });
      return step;
    };
    Object.defineProperty(node, 'step', { get });
    node.options = {
      ...node.options,
      onTaken: ({ age }) => void (age && this.#results.set(`${weights()}`, weights())),
    };
  }

  /** @param mayForgetRows a new agreement knows no rows until it has trained */
  judgeParts(mayForgetRows: boolean): void {
    const { violations, unmasked } = this.#options.observer;
    const views = new Map<number, string>();
    for (const part of unmasked.filter(({ wanted }) => wanted.round > 0)) {
      const pooled = this.#pooledBy(part.node);
      if ('large' in part) {
        const isOwn = (at: number): boolean => pooled.some(({ peerId }) => Number(peerId) === part.first + at);
        if (part.large.some((word, at) => word !== 0 && !isOwn(at))) violations.add('A part has other masks.');
        continue;
      }
      // The weight, the two losses if there are any, and the bound if the round trains.
      const [weight = 0, trains] = [part.small[0], part.small.length % 2 === 0];
      const shares = pooled.map((node) => this.#weightOf(node));
      const isUsual = Math.abs(weight - shares.reduce((a, b) => a + b)) < 1e-9;
      if (weight === 0) violations.add('An owner adds only zeros.');
      else if (!isUsual && (trains || !mayForgetRows)) violations.add('The weight of a seat varies.');
      if (!trains || !isUsual) continue;
      // The bound shows the training that counts most.
      const step = 1 + GRID * Math.round((part.small.at(-1)! / Math.max(...shares) - 1) / GRID);
      if (!this.#all.some((one) => one.step === step && pooled.includes(one.node)))
        violations.add('A part has no training.');
      if ((views.get(step) ?? part.wanted.offers) !== part.wanted.offers)
        violations.add('A training enters two views.');
      views.set(step, part.wanted.offers);
    }
  }

  /** Each result must be the average of trainings of all, from the same weights. @returns how many there are */
  judgeResults(agreements: readonly (readonly string[])[]): number {
    const { nodes, observer } = this.#options;
    const fits = (result: Float32Array, base: Float32Array, seats: readonly string[]): boolean => {
      const members = nodes.filter(({ peerId }) => seats.includes(peerId)).flatMap((seat) => this.#pooledBy(seat));
      const total = members.reduce((sum, node) => sum + this.#weightOf(node), 0);
      return nodes.every((node, at) => {
        const own = this.#all.filter((one) => one.node === node && `${one.base}` === `${base}`);
        const changes = members.includes(node) ? own.map(({ step }) => (step * this.#weightOf(node)) / total) : [0];
        return changes.some((change) => Math.abs(base[at]! + change - result[at]!) < 5e-7);
      });
    };
    for (const result of this.#results.values())
      if (!agreements.some((seats) => this.#all.some(({ base }) => fits(result, base, seats))))
        observer.violations.add('A result is not the average of all.');
    return this.#results.size;
  }

  #pooledBy(seat: Node): readonly Node[] {
    const { follower, ownerOf } = this.#options;
    return follower !== undefined && ownerOf(follower) === ownerOf(seat) ? [seat, follower] : [seat];
  }

  /** Without rows, the validators of an owner share the weight 1. */
  #weightOf(node: Node): number {
    const { nodes, ownerOf } = this.#options;
    return node.rows ?? 1 / nodes.filter((other) => ownerOf(other) === ownerOf(node)).length;
  }
}
