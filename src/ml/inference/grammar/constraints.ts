import { systemClock } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { Constraint, DecoderModel } from '../../pretrained/index.ts';
import type { CompletionRequest } from '../types.ts';
import type { AnswerSpec } from './ebnf/answer.ts';
import { GrammarPool } from './grammar-pool.ts';
import { startGrammarWorker } from './grammar-thread.ts';
import type { Vocabulary } from './protocol.ts';
import { vocabularyOf } from './vocabulary.ts';

/** Of all schemas of a request, as JSON. */
const MAX_CHARACTERS = 2 ** 17;
/** A validator gets a thread for grammars for each such part of its memory. */
const BYTES_PER_THREAD = 2 ** 27;
const [MIN_THREADS, MAX_THREADS] = [4, 32];
const NO_PARAMETERS = { type: 'object', properties: {} };

/** Enforces the formats and tools of requests. */
export class Constraints {
  readonly #pool: GrammarPool;
  readonly #vocabularies = new WeakMap<DecoderModel, Promise<Vocabulary>>();

  /** @param memoryLimit of the validator, in bytes */
  constructor(memoryLimit: number, clock = systemClock) {
    const maxThreads = Math.max(MIN_THREADS, Math.min(MAX_THREADS, Math.floor(memoryLimit / BYTES_PER_THREAD)));
    this.#pool = new GrammarPool({ maxThreads, clock, startWorker: startGrammarWorker });
  }

  /** Runs `work` with the constraint of a request, if it has one. @throws BadInputError, OverloadedError, or the signal's reason */
  async using<T>(
    model: DecoderModel,
    { request, signal }: { readonly request: CompletionRequest; readonly signal: AbortSignal },
    work: (constraint?: Constraint) => Promise<T>,
  ): Promise<T> {
    const json = request.format && { title: 'The schema of the answer', schema: request.format.schema, isStrict: true };
    const calls = callsOf(request, model);
    if (json === undefined && calls === undefined) return work();
    const spec = JSON.stringify({ json, calls } satisfies AnswerSpec);
    if (spec.length > MAX_CHARACTERS)
      throw new BadInputError(`The schemas of the request have more than ${MAX_CHARACTERS} characters. Shorten them.`);
    const vocabulary = this.#vocabularies.get(model) ?? vocabularyOf(model);
    this.#vocabularies.set(model, vocabulary);
    return this.#pool.using({ vocabulary: await vocabulary, spec }, signal, async (thread) => {
      using matcher = thread.match();
      const shape = { toolFormat: calls?.format, isJson: json !== undefined };
      return await work({ ...matcher, shape, grammar: () => thread.write(spec) });
    });
  }

  close(): Promise<void> {
    return this.#pool.close();
  }
}

function callsOf({ tools, format }: CompletionRequest, model: DecoderModel): AnswerSpec['calls'] {
  if (tools === undefined || tools.choice === 'none') return undefined;
  const { definitions, choice, isParallel } = tools;
  const isNamed = typeof choice === 'object';
  const chosen = definitions.filter(({ name }) => !isNamed || name === choice.name);
  if (chosen.length === 0) {
    if (choice === 'auto') return undefined;
    throw new BadInputError('tool_choice asks for a tool that is not in tools. Add the tool, or change tool_choice.');
  }
  return {
    format: model.toolFormat(format !== undefined),
    tools: chosen.map(({ name, parameters = NO_PARAMETERS, strict = false }) => ({
      name,
      title: `The schema of the tool ${name}`,
      schema: parameters,
      isStrict: strict,
    })),
    isRequired: choice !== 'auto',
    isParallel: isParallel && !isNamed,
  };
}
