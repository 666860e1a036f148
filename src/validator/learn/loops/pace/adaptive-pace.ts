import { everyAgeOf, type ModelSpec, settingsOf } from '../../../../api/index.ts';
import type { World } from '../../../world.ts';

/** Of all models together. Seats accept 100 requests a second from each other. */
const MAX_ROUNDS_PER_SECOND = 80;
/** Each version is stored, voted on, replicated, and named in a charter. */
const MIN_VERSION_MS = 500;
/** Signers refuse the votes of a model that ages five times as fast. */
const MIN_STEP_MS = 0.5;
/** A container that uses up its quota is frozen as a whole, with its predictions and probes. */
const CPU_SHARE = 0.8;
/** With more rounds for each received model, a fast validator would drift towards its own rows. With fewer, it would often be idle. */
const MAX_ROUNDS_ALONE = 3;

export interface AdaptivePaceOptions extends Pick<World, 'monotonic' | 'cpuMs'> {
  readonly spec: ModelSpec;
  /** The CPU limit of the container. */
  readonly cores: number;
  /** See full-speed.ts. */
  readonly isFullSpeed: () => boolean;
  /** Whether other validators train the model. */
  readonly hasPeers: () => boolean;
  /** Whether the models of a peer allow further rounds. */
  readonly follows: (peer: string) => boolean;
  /** The other models that this validator trains now. */
  readonly otherModels: () => readonly { readonly isFullSpeed: boolean; readonly waitMilliseconds: number }[];
}

/** Says when the next round of a model with `learning.pace: adaptive` may begin. See ADR 64. */
export class AdaptivePace {
  readonly #options: AdaptivePaceOptions;
  readonly #minRoundMs: number;
  #last: { readonly at: number; readonly cpuMs: number } | undefined;
  #roundsAlone = 0;

  constructor(options: AdaptivePaceOptions) {
    const { spec } = options;
    const { localSteps } = settingsOf(spec);
    this.#options = options;
    this.#minRoundMs = localSteps * Math.max(MIN_STEP_MS, MIN_VERSION_MS / everyAgeOf(spec));
  }

  /** To be called at the start of each round. */
  begin(): void {
    this.#last = { at: this.#options.monotonic(), cpuMs: this.#options.cpuMs() };
    this.#roundsAlone++;
  }

  /** The model of a peer has arrived. */
  received(peer: string): void {
    if (this.#options.follows(peer)) this.#roundsAlone = 0;
  }

  /**
   * On the monotonic clock; infinite while `learning.waitMilliseconds` decides.
   * @param isSending whether a message is under way. The last round waits for it, so that it can send one too. Otherwise two
   * validators could wait for each other
   */
  dueAt(isSending: boolean): number {
    const { isFullSpeed, hasPeers, cpuMs, cores } = this.#options;
    if (this.#last === undefined) return 0;
    const isAhead = hasPeers() && this.#roundsAlone + (isSending ? 1 : 0) >= MAX_ROUNDS_ALONE;
    if (isAhead || !isFullSpeed()) return Number.POSITIVE_INFINITY;
    // The time of the whole process counts, so training gives way to serving.
    const forCpu = (cpuMs() - this.#last.cpuMs) / (CPU_SHARE * cores);
    return this.#last.at + Math.max(this.#minRoundMs, 1000 / this.#roundsPerSecond(), forCpu);
  }

  /** Models at full speed share what the others leave. */
  #roundsPerSecond(): number {
    const others = this.#options.otherModels();
    const slow = others.filter(({ isFullSpeed }) => !isFullSpeed);
    const left = slow.reduce((rate, { waitMilliseconds }) => rate - 1000 / waitMilliseconds, MAX_ROUNDS_PER_SECOND);
    return Math.max(0, left) / (1 + others.length - slow.length);
  }
}
