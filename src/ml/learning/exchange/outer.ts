import type { Candidate, LocalModel, Payload, Strategy } from './strategy.ts';

export interface OuterOptions {
  /** Share of the mean change that an outer step takes. */
  readonly learningRate: number;
  /** Share of the previous step that is added. */
  readonly momentum: number;
  /** How fast the slow weights of validators converge; 0: not at all, 1: at once. */
  readonly consensus: number;
}

/**
 * Gossip learning with momentum (NoLoCo, arXiv 2506.10911). A validator trains from its slow weights phi to theta, and sends phi and
 * the change D = theta - phi. With the messages received since, it takes one outer step. The means are over itself and the senders:
 * d <- momentum d + learningRate mean(D) - consensus (phi - mean phi); phi <- phi + d. A validator that has received nothing does not
 * wait, and takes the step alone.
 */
export class OuterStrategy implements Strategy {
  readonly models = 2;
  readonly #options: OuterOptions;
  readonly #slow: Float32Array;
  readonly #step: Float32Array;
  /** Sums over senders of phi_j - phi and of D_j - D, each times its strength. */
  readonly #weightDeltas: Float32Array;
  readonly #changeDeltas: Float32Array;
  #senders = 0;
  #age = 0;
  #isTrained = false;

  constructor(size: number, options: OuterOptions) {
    this.#options = options;
    this.#slow = new Float32Array(size);
    this.#step = new Float32Array(size);
    this.#weightDeltas = new Float32Array(size);
    this.#changeDeltas = new Float32Array(size);
  }

  reset(own: LocalModel): void {
    this.#slow.set(own.flat);
    this.#step.fill(0);
    this.#clearRound();
    this.#isTrained = false;
  }

  outgoing(own: LocalModel): Payload {
    return { way: 'peer', age: own.age, weights: this.#slow, change: difference(own.flat, this.#slow) };
  }

  counterpart(): Float32Array {
    return this.#slow;
  }

  interpret(own: LocalModel, payload: Payload): Candidate | string {
    const { way, weights, change, part } = payload;
    if (way !== 'peer' || weights === undefined || change === undefined || part !== undefined) {
      return 'it belongs to another strategy';
    }
    const flat = weights.map((phi, i) => phi + (change[i] as number));
    // An untrained validator adopts the received model.
    return { payload, flat, share: own.age === 0 && payload.age > 0 ? 1 : 0.5 };
  }

  merge(own: LocalModel, { payload, share }: Candidate, strength: number): void {
    const { weights, change, age } = payload;
    if (weights === undefined || change === undefined) return;
    if (share === 1) {
      own.flat.set(weights);
      own.age = age;
      this.reset(own);
      return;
    }
    for (let i = 0; i < this.#slow.length; i++) {
      const [phi, theta] = [this.#slow[i] as number, own.flat[i] as number];
      this.#weightDeltas[i] = (this.#weightDeltas[i] as number) + strength * ((weights[i] as number) - phi);
      this.#changeDeltas[i] = (this.#changeDeltas[i] as number) + strength * ((change[i] as number) - (theta - phi));
    }
    this.#senders++;
    this.#age = Math.max(this.#age, age);
  }

  prepare(own: LocalModel): boolean {
    if (!this.#isTrained) {
      // The first step starts from untrained or loaded weights.
      this.#slow.set(own.flat);
      return true;
    }
    const { learningRate, momentum, consensus } = this.#options;
    const all = this.#senders + 1;
    for (let i = 0; i < this.#slow.length; i++) {
      const phi = this.#slow[i] as number;
      const change = (own.flat[i] as number) - phi + (this.#changeDeltas[i] as number) / all;
      const step =
        momentum * (this.#step[i] as number) +
        learningRate * change +
        (consensus * (this.#weightDeltas[i] as number)) / all;
      this.#step[i] = step;
      this.#slow[i] = phi + step;
    }
    own.flat.set(this.#slow);
    own.age = Math.max(own.age, this.#age);
    this.#clearRound();
    return true;
  }

  trained(): void {
    this.#isTrained = true;
  }

  #clearRound(): void {
    this.#weightDeltas.fill(0);
    this.#changeDeltas.fill(0);
    this.#senders = 0;
    this.#age = 0;
  }
}

/** a - b */
export function difference(a: Float32Array, b: Float32Array): Float32Array {
  return a.map((x, i) => x - (b[i] as number));
}
