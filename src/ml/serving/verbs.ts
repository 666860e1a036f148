import type { CharterModel } from '../../network/membership/index.ts';

export type OpenAiVerb = 'embeddings' | 'completions' | 'chat' | 'rerank' | 'tokenize' | 'detokenize';

export const OPENAI_PATHS: ReadonlyMap<OpenAiVerb, string> = new Map([
  ['embeddings', '/v1/embeddings'],
  ['completions', '/v1/completions'],
  ['chat', '/v1/chat/completions'],
  ['rerank', '/v1/rerank'],
  ['tokenize', '/tokenize'],
  ['detokenize', '/detokenize'],
]);

export const VERBS = [
  'predict',
  'metadata',
  'status',
  'embeddings',
  'completions',
  'chat',
  'rerank',
  'tokenize',
  'detokenize',
] as const;
export type Verb = (typeof VERBS)[number];

export const isAboutTokens = (verb: Verb): boolean => verb === 'tokenize' || verb === 'detokenize';

/** As `isServed` of its Model. */
export const isServable = ({ spec, code }: CharterModel): boolean =>
  spec.code === undefined || code?.predictors?.some(({ isRunning }) => isRunning) === true;

/** Whether a request can take so long that it is worth cancelling, and has to be refused when too many wait. */
export const computesLong = ({ spec }: CharterModel): boolean =>
  (spec.architecture.pretrained ?? spec.code) !== undefined;

/** Why a model does not take a verb, with the route that it does take; undefined if it does. */
export function wrongRoute(model: CharterModel, verb: Verb, needsReceipt = false): string | undefined {
  if (!isServable(model))
    return `Model "${model.name}" is trained by code that has given no function predict. Add predict= to its join, serve or callback, and train again. Or get its weights: murmur pull ${model.name}`;
  if (verb === 'metadata' || verb === 'status') return undefined;
  if (model.spec.code !== undefined && verb !== 'predict')
    return `Model "${model.name}" is computed by its own code. Use POST /v1/models/${model.name}:predict.`;
  if (verb === 'rerank') return cannotRerank(model, needsReceipt);
  const { name, spec } = model;
  const { task = 'classification' } = spec;
  const hasTokenizer = task === 'generation' || task === 'embedding' || spec.architecture.pretrained !== undefined;
  if (hasTokenizer && isAboutTokens(verb)) return undefined;
  const verbs: readonly OpenAiVerb[] =
    task === 'embedding' ? ['embeddings'] : task === 'generation' ? ['chat', 'completions'] : [];
  if (verb === 'predict' ? verbs.length === 0 : verbs.includes(verb)) return undefined;
  const paths = verbs.map((one) => OPENAI_PATHS.get(one)).join(' or ') || `/v1/models/${name}:predict`;
  return `Model "${name}" has the task ${task}. Use POST ${paths}.`;
}

function cannotRerank({ name, spec }: CharterModel, needsReceipt: boolean): string | undefined {
  if (spec.task !== 'regression' || spec.architecture.pretrained === undefined || spec.data !== undefined)
    return `Model "${name}" is no cross-encoder. Name one in architecture.pretrained of a Model with task: regression and without data.`;
  if (needsReceipt || spec.serving?.receipts === 'always')
    return `Reranking gives no receipts. Send pairs of texts to POST /v1/models/${name}:predict.`;
  return undefined;
}

/** A model as OpenAI's API lists it. Validators do not know when it was created. */
export const openAiModelOf = (name: string): object => ({
  id: name,
  object: 'model',
  created: 0,
  owned_by: 'murmuration',
});
