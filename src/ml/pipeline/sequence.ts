import { MAX_PIECE_TOKENS } from './messages.ts';
import { adapterOf, joined, type OpenStage } from './passes.ts';
import { sameLayers } from './stages.ts';
import type { Activations, KeptSequence, KeptSession, Sequence, SequenceOptions, StageCall } from './types.ts';

interface History extends OpenStage {
  /** What the stage was sent, so that another holder can rebuild the key-value cache. */
  readonly inputs: Activations[];
  /** Numbers for each token. */
  readonly width: number;
  /** Has the prefix, until the first call has copied it. */
  origin: KeptSession | undefined;
}

/** Sends the tokens of one sequence through the stages. */
export class StagedSequence implements Sequence {
  readonly #stages: readonly History[];
  readonly #options: Omit<SequenceOptions, 'prefix'>;
  readonly #epoch: symbol;
  readonly #signal: AbortSignal;
  #length: number;

  constructor(
    stages: readonly OpenStage[],
    { prefix, ...options }: SequenceOptions,
    epoch: symbol,
    signal: AbortSignal,
  ) {
    const kept = stages.map(({ layers }) => prefix?.of.stages.find((one) => sameLayers(one.layers, layers)));
    // The layers may have been divided anew.
    this.#length = prefix?.of.epoch !== epoch || kept.includes(undefined) ? 0 : prefix.length;
    this.#stages = stages.map((stage, index) => {
      const width = index === 0 ? 1 : options.widths.hidden;
      const from = this.#length > 0 ? kept[index] : undefined;
      return {
        ...stage,
        width,
        inputs: from ? [from.input.subarray(0, this.#length * width)] : [],
        origin: from?.session,
      };
    });
    this.#options = options;
    this.#epoch = epoch;
    this.#signal = signal;
  }

  get length(): number {
    return this.#length;
  }

  async read(tokens: Int32Array): Promise<Float32Array> {
    const { widths, maxTokens } = this.#options;
    const position = this.#length;
    let input: Activations = tokens;
    for (const stage of this.#stages) {
      const { origin } = stage;
      const [output = new Float32Array()] = await stage.session.run(
        {
          call: this.#callAt(stage, position, input),
          replay: () => this.#replay(stage, position),
          lengths: [stage === this.#stages.at(-1) ? widths.output : tokens.length * widths.hidden],
          shortcut: origin && {
            peer: origin.peer,
            call: { kind: 'continue', input, position, fork: { session: origin.session, maxTokens } },
          },
        },
        this.#signal,
      );
      stage.origin = undefined;
      stage.inputs.push(input);
      input = output;
    }
    this.#length += tokens.length;
    return input as Float32Array;
  }

  end(): void {
    for (const { session } of this.#stages) session.end();
  }

  keep(): KeptSequence {
    const stages = this.#stages.map(({ layers, inputs, session }) => ({
      layers,
      input: joined(inputs),
      session: session.keep(),
    }));
    return {
      stages,
      epoch: this.#epoch,
      length: this.#length,
      bytes: stages.reduce((sum, { input }) => sum + input.byteLength, 0),
      free() {
        for (const { session } of stages) session?.free();
      },
    };
  }

  #callAt({ layers }: History, position: number, input: Activations): StageCall {
    const { maxTokens, adapter } = this.#options;
    return position === 0
      ? { kind: 'start', input, maxTokens, adapter: adapter && adapterOf(adapter, layers) }
      : { kind: 'continue', input, position };
  }

  #replay(stage: History, length: number): readonly StageCall[] {
    const all = joined(stage.inputs).subarray(0, length * stage.width);
    return Array.from({ length: Math.ceil(length / MAX_PIECE_TOKENS) }, (_, piece) => {
      const at = piece * MAX_PIECE_TOKENS;
      return this.#callAt(stage, at, all.slice(at * stage.width, (at + MAX_PIECE_TOKENS) * stage.width));
    });
  }
}
