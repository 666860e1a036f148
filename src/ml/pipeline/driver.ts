import type { LayerRange } from '../../api/index.ts';
import { type Random, sleep } from '../../lib/base/index.ts';
import { adapterOf, encodeBatch, type OpenStage, trainBatch } from './passes.ts';
import { StagedSequence } from './sequence.ts';
import { type Answer, type SpotCheckOptions, spotCheck, type Verdict } from './spot-check.ts';
import type { StageLink, Step } from './stage-link.ts';
import { StageSession } from './stage-session.ts';
import { layersText } from './stages.ts';
import {
  type EncoderBatch,
  type Pipeline,
  type Sequence,
  type SequenceOptions,
  type StageCall,
  StageError,
  type TrainingPass,
  type TrainingResult,
} from './types.ts';

/** The share of calls that a second holder repeats. */
const SPOT_CHECKS = 0.02;
/** Micro-batches under way for each stage: one that it computes, and one that waits. */
const MICRO_BATCHES_PER_STAGE = 2;
const UNPLACED_MS = 1000;

export interface DriverOptions extends Pick<StageLink, 'model' | 'holders' | 'clock' | 'send'>, SpotCheckOptions {
  /** All stages in order, with the index of each one's shard; none until they are placed. Those of split learning have no shard. */
  readonly stages: () => readonly { readonly layers: LayerRange; readonly shard?: number }[];
  readonly random: Random;
  /** Ends spot checks. */
  readonly until: AbortSignal;
  /** A stage has answered after this time, which includes the network, queues and any failover. */
  readonly onAnswer: (layers: LayerRange, kind: StageCall['kind'], milliseconds: number) => void;
  readonly onFailover: (layers: LayerRange) => void;
  readonly onVerdict: (layers: LayerRange, verdict: Verdict) => void;
}

/** Sends the activations of one model from stage to stage. */
export class Driver implements Pipeline {
  readonly #options: DriverOptions;
  /** Holders may still have sessions from before a restart, so numbers start anywhere. */
  #lastSession: number;
  #isChecking = false;
  /** See KeptSequence.epoch. */
  #epoch = Symbol();

  constructor(options: DriverOptions) {
    this.#options = options;
    this.#lastSession = Math.floor(options.random() * 2 ** 32) * 2 ** 20;
  }

  sequence(options: SequenceOptions, signal: AbortSignal): Sequence {
    return new StagedSequence(this.#open(this.#options.stages()), options, this.#epoch, signal);
  }

  async encode(batch: EncoderBatch, signal: AbortSignal): Promise<Float32Array> {
    const stages = this.#open(this.#options.stages());
    return encodeBatch(stages, batch, signal).finally(() => end(stages));
  }

  async train(pass: TrainingPass, signal: AbortSignal): Promise<TrainingResult> {
    for (;;) {
      const planned = this.#options.stages();
      const attempt = new AbortController();
      try {
        return await this.#train(planned, pass, AbortSignal.any([signal, attempt.signal]));
      } catch (error) {
        attempt.abort();
        // The next attempt starts from nothing, and with the stages as they are then.
        if (!(error instanceof StageError) || error.code === 'too-large') throw error;
        await sleep(this.#options.clock, UNPLACED_MS, signal);
      }
    }
  }

  async #train(planned: ReturnType<DriverOptions['stages']>, pass: TrainingPass, signal: AbortSignal) {
    const adapters = planned.map(({ layers }) => adapterOf(pass.adapter, layers));
    const results: Awaited<ReturnType<typeof trainBatch>>[] = [];
    const waiting = pass.batches.entries();
    const lane = async (): Promise<void> => {
      for (const [index, batch] of waiting) {
        const stages = this.#open(planned);
        results[index] = await trainBatch(stages, adapters, batch, pass, signal).finally(() => end(stages));
      }
    };
    await Promise.all(Array.from({ length: Math.max(1, MICRO_BATCHES_PER_STAGE * planned.length) }, lane));
    // They are added in the order of the batches, so that the sum does not depend on which came back first.
    const gradient = new Float32Array(adapters.reduce((sum, { length }) => sum + length, 0));
    for (const { gradients } of results) {
      let at = 0;
      for (const part of gradients)
        for (let index = 0; index < part.length; index++, at++) gradient[at] = (gradient[at] ?? 0) + (part[index] ?? 0);
    }
    return { losses: results.map(({ losses }) => losses), gradient };
  }

  #open(planned: ReturnType<DriverOptions['stages']>): readonly OpenStage[] {
    const { onAnswer, onFailover } = this.#options;
    if (planned.length === 0)
      throw new StageError('not-here', 'The stages of the model are not placed yet. See kubectl get ms.');
    return planned.map(({ layers, shard }) => {
      const name =
        shard === undefined ? `This validator's ${layersText(layers)}` : `Stage ${shard} (${layersText(layers)})`;
      const link: StageLink = { ...this.#options, layers, name, nextSession: () => ++this.#lastSession };
      const session = new StageSession(link, {
        onFailover: () => onFailover(layers),
        onAnswer: (step, peer, result, milliseconds) => {
          onAnswer(layers, step.call.kind, milliseconds);
          if (shard !== undefined) void this.#check(link, step, { peer, result });
        },
      });
      return { layers, session };
    });
  }

  /** Now and then checks an answer, in the background. Never rejects. */
  async #check(link: StageLink, step: Step, answer: Answer): Promise<void> {
    const { random, holders, onVerdict, until } = this.#options;
    if (this.#isChecking || random() >= SPOT_CHECKS) return;
    // Late in a long sequence, a check costs many calls.
    if (random() * step.replay().length > 1) return;
    this.#isChecking = true;
    // The caller may give the memory of the result to another thread.
    const kept = { peer: answer.peer, result: answer.result.map((values) => values.slice()) };
    const verdict = await spotCheck(link, step, kept, this.#options, until);
    this.#isChecking = false;
    if (verdict === undefined) return;
    for (const peer of verdict.wrong) holders.avoid(link.layers, peer, 'wrong');
    if (verdict.outcome !== 'equal') this.#epoch = Symbol();
    onVerdict(link.layers, verdict);
  }
}

function end(stages: readonly OpenStage[]): void {
  for (const { session } of stages) session.end();
}
