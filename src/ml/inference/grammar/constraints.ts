import { systemClock } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import { type Constraint, type DecoderModel, type DecoderText, THOUGHT, triggersOf } from '../../pretrained/index.ts';
import { type Prompting, thoughtAhead } from '../tokens.ts';
import type { CompletionRequest } from '../types.ts';
import type { AnswerSpec } from './ebnf/answer.ts';
import { GrammarPool } from './grammar-pool.ts';
import { startGrammarWorker } from './grammar-thread.ts';
import type { Vocabulary } from './protocol.ts';
import { markersOf, vocabularyOf } from './vocabulary.ts';

/** Of all schemas of a request, as JSON. */
const MAX_CHARACTERS = 2 ** 17;
/** A validator gets a thread for grammars for each such part of its memory. */
const BYTES_PER_THREAD = 2 ** 27;
const [MIN_THREADS, MAX_THREADS] = [4, 32];
const NO_PARAMETERS = { type: 'object', properties: {} };

/** Enforces the formats and tools of requests. */
export class Constraints {
  readonly #pool: GrammarPool;
  /** By model, and by the markers of a chat template. */
  readonly #vocabularies = new WeakMap<DecoderModel, Map<string, Promise<Vocabulary>>>();

  /** @param memoryLimit of the validator, in bytes */
  constructor(memoryLimit: number, clock = systemClock) {
    const maxThreads = Math.max(MIN_THREADS, Math.min(MAX_THREADS, Math.floor(memoryLimit / BYTES_PER_THREAD)));
    this.#pool = new GrammarPool({ maxThreads, clock, startWorker: startGrammarWorker });
  }

  /** Runs `work` with the constraint of a request, if it has one. @throws BadInputError, OverloadedError, or the signal's reason */
  async using<T>(
    model: DecoderModel,
    job: Prompting & { readonly signal: AbortSignal },
    work: (constraint?: Constraint) => Promise<T>,
  ): Promise<T> {
    const { request, signal, text = model } = job;
    const json = request.format && { title: 'The schema of the answer', schema: request.format.schema, isStrict: true };
    const calls = callsOf(request, text);
    if (json === undefined && calls === undefined) return work();
    const state = thoughtAhead(job, text);
    const thought = state === 'closed' ? undefined : { ...THOUGHT, isOpen: state === 'open' };
    const spec = JSON.stringify({ json, calls, thought } satisfies AnswerSpec);
    if (spec.length > MAX_CHARACTERS)
      throw new BadInputError(`The schemas of the request have more than ${MAX_CHARACTERS} characters. Shorten them.`);
    const markers = markersOf(text);
    const hasSpecialTokens = markers.length > 0 && (calls ?? thought) !== undefined;
    return this.#pool.using({ vocabulary: await this.#vocabularyOf(model, markers), spec }, signal, async (thread) => {
      using matcher = thread.match();
      const shape = { toolFormat: calls?.format, isJson: json !== undefined, isContinued: request.template?.continues };
      return await work({ ...matcher, shape, hasSpecialTokens, grammar: () => thread.write(spec) });
    });
  }

  close(): Promise<void> {
    return this.#pool.close();
  }

  #vocabularyOf(model: DecoderModel, markers: readonly number[]): Promise<Vocabulary> {
    const known = this.#vocabularies.get(model) ?? new Map<string, Promise<Vocabulary>>();
    const vocabulary = known.get(markers.join()) ?? vocabularyOf(model, markers);
    this.#vocabularies.set(model, known.set(markers.join(), vocabulary));
    return vocabulary;
  }
}

function callsOf({ tools, format }: CompletionRequest, model: DecoderText): AnswerSpec['calls'] {
  if (tools === undefined || tools.choice === 'none') return undefined;
  const { definitions, choice, isParallel } = tools;
  const isNamed = typeof choice === 'object';
  const chosen = definitions.filter(({ name }) => !isNamed || name === choice.name);
  if (chosen.length === 0) {
    if (choice === 'auto') return undefined;
    throw new BadInputError('tool_choice asks for a tool that is not in tools. Add the tool, or change tool_choice.');
  }
  const toolFormat = model.toolFormat(format !== undefined);
  return {
    format: toolFormat,
    triggers: triggersOf(toolFormat),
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
