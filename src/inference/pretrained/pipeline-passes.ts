import { REASONS } from '../../api/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { NamedTensor } from '../../learning/index.ts';
import { type Pipeline, type Sequence, StageError } from '../../pipeline/index.ts';
import { BaseUnusableError, OverloadedError } from '../errors.ts';
import type { Pass } from './protocol.ts';

/** Sends the passes of one job through a pipeline. The passes of a generation belong to one sequence. */
export class PipelinePasses {
  readonly #pipeline: Pipeline;
  readonly #adapter: readonly NamedTensor[] | undefined;
  readonly #ended = new AbortController();
  #sequence: Sequence | undefined;

  constructor(pipeline: Pipeline, adapter: readonly NamedTensor[] | undefined) {
    this.#pipeline = pipeline;
    this.#adapter = adapter;
  }

  /** @throws BadInputError, OverloadedError, BaseUnusableError */
  readonly run = async (pass: Pass): Promise<Float32Array> => {
    const { signal } = this.#ended;
    try {
      if (pass.kind === 'encode') return await this.#pipeline.encode(pass, signal);
      const { maxTokens, widths } = pass;
      this.#sequence ??= this.#pipeline.sequence({ maxTokens, widths, adapter: this.#adapter }, signal);
      return await this.#sequence.read(pass.tokens);
    } catch (error) {
      if (!(error instanceof StageError)) throw error;
      if (error.code === 'too-large') throw new BadInputError(error.message, { code: 'context_length_exceeded' });
      throw error.code === 'busy'
        ? new OverloadedError(error.message)
        : new BaseUnusableError(REASONS.StageUnavailable, error.message);
    }
  };

  end(): void {
    this.#ended.abort();
    this.#sequence?.end();
  }
}
