import type { Clock } from '../../../lib/base/index.ts';
import type { CharterModel } from '../../../network/membership/index.ts';
import { BadInputError } from '../../data/index.ts';
import { InferenceUnavailableError, OverloadedError } from '../../inference/index.ts';
import { errorAnswer, predictionsAnswer, signatureOf, tensorInfo, versionedAnswer } from '../answers.ts';
import { completionAnswer } from '../openai/completions.ts';
import { embeddingsAnswer } from '../openai/embeddings.ts';
import { MAX_INPUTS, modelNameIn, ParameterError } from '../openai/requests.ts';
import { rerankAnswer } from '../openai/rerank.ts';
import { detokenizeAnswer, tokenizeAnswer } from '../openai/tokenize.ts';
import { batchIn } from '../request-body.ts';
import type { Answer, Call, PretrainedServable } from '../types.ts';
import { waitAtMost } from '../wait-at-most.ts';
import { rawInputOf } from './instances.ts';
import type { Answering, PretrainedOptions } from './types.ts';

/** How long a request waits for the first load of a base, which may convert its weights. */
const FIRST_LOAD_MS = 45_000;
/** Limits the numbers in one answer. */
const MAX_OUTPUTS = 4 * 1024 * 1024;

/** The answer to a wrong request. It has the parameter and a code, if they are known. */
export const refusalOf = (error: BadInputError): Answer => ({
  status: 400,
  body: JSON.stringify({
    error: error.message,
    param: error instanceof ParameterError ? error.param : undefined,
    code: error.code,
  }),
});

/** Answers any call but `status`. @throws BadInputError, BaseUnusableError, InferenceUnavailableError, LearnerStoppedError */
export async function pretrainedAnswer(
  servable: PretrainedServable,
  { name, spec }: { readonly name: string; readonly spec: Pick<CharterModel['spec'], 'task'> },
  call: Call,
  { usage, random, clock }: Pick<PretrainedOptions, 'usage' | 'random'> & { readonly clock: Clock },
): Promise<Answer> {
  const startedAt = clock.monotonic();
  try {
    const opened = await waitAtMost(servable.open(), FIRST_LOAD_MS, clock, call.signal);
    if (opened === undefined) throw new InferenceUnavailableError(`Model "${name}" is being loaded.`);
    const namesVersion = call.version !== undefined && call.verb !== 'predict' && call.verb !== 'metadata';
    const id = namesVersion ? modelNameIn(call.body) : name;
    const answering = { ...opened, name, id, call, usage, random, clock, startedAt };
    if (call.verb === 'embeddings') return await embeddingsAnswer(answering);
    if (call.verb === 'tokenize') return await tokenizeAnswer(answering);
    if (call.verb === 'detokenize') return await detokenizeAnswer(answering);
    if (call.verb === 'rerank') return await rerankAnswer(answering);
    if (call.verb === 'completions' || call.verb === 'chat') return await completionAnswer(answering, call.verb);
    return call.verb === 'predict' ? await predictAnswer(answering) : metadataAnswer(answering, spec.task);
  } catch (error) {
    if (error instanceof OverloadedError) return errorAnswer(429, error.message);
    // A base that was unloaded can fail to load again, with any error.
    if (!(error instanceof BadInputError) && call.signal?.aborted !== true) servable.onUnusable();
    throw error;
  }
}

async function predictAnswer(answering: Answering): Promise<Answer> {
  const { name, call, version, description, info, predictor, usage } = answering;
  const text = description?.text;
  const schema = { ...description?.schema, columns: (text ?? []).map((name) => ({ name, kind: 'text' }) as const) };
  const example = info.modality === 'text' ? '"text"' : '{"b64": "..."}';
  const request = batchIn(call.body, { schema, readsCells: call.readsCells }, example);
  const { instances: batch } = request;
  const most = Math.min(MAX_INPUTS, Math.floor(MAX_OUTPUTS / unitsOf(answering)));
  if (batch.length > most)
    throw new BadInputError(`${batch.length} instances are too many for model ${name}: send at most ${most}.`);
  const inputs = batch.map((instance, index) => rawInputOf(instance, index, { modality: info.modality, text }));
  const takesRows = text !== undefined && call.readsCells !== false;
  const blank = takesRows ? inputs.findIndex((input) => typeof input === 'string' && input.trim() === '') : -1;
  if (blank >= 0) throw new BadInputError(`Instance ${blank} has no text at all.`);
  const { values, width, tokens, tokenization, truncated } = await predictor.encode(inputs, call);
  usage.tokens(name, tokens, 0);
  const predictions = inputs.map((_, row) => [...values.subarray(row * width, (row + 1) * width)]);
  const answer = predictionsAnswer(version, request, predictions, { classes: classesOf(answering) });
  return { ...answer, tokenization, ...(truncated !== undefined && { truncated }) };
}

function metadataAnswer(answering: Answering, specTask: CharterModel['spec']['task']): Answer {
  const { name, version, description, info } = answering;
  const { modality, dimensions, contextLength } = info;
  const task = description?.task ?? specTask ?? 'classification';
  const isPredicted = task === 'classification' || task === 'regression';
  const inputs = (description?.text ?? ['inputs']).map((input) => [input, tensorInfo(input, 'DT_STRING', [])]);
  return versionedAnswer(version, {
    ...signatureOf(
      name,
      version,
      isPredicted ? { inputs: Object.fromEntries(inputs), units: unitsOf(answering) } : undefined,
    ),
    task,
    modality,
    text: description?.text,
    schema: description?.schema,
    classes: isPredicted ? classesOf(answering) : undefined,
    dimensions,
    contextLength,
  });
}

/** A checkpoint with a single output is a regression, whose output has no name. */
const classesOf = ({ description, info: { labels = [] } }: Answering): readonly string[] | undefined =>
  description === undefined && labels.length > 1 ? labels : description?.schema?.classes;

const unitsOf = ({ description, info }: Answering): number =>
  Math.max(1, description?.classes ?? info.labels?.length ?? 1);
