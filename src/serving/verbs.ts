import type { CharterModel } from '../membership/index.ts';

export type OpenAiVerb = 'embeddings' | 'completions' | 'chat';

export const OPENAI_PATHS: ReadonlyMap<OpenAiVerb, string> = new Map([
  ['embeddings', '/v1/embeddings'],
  ['completions', '/v1/completions'],
  ['chat', '/v1/chat/completions'],
]);

export const VERBS = ['predict', 'metadata', 'status', 'embeddings', 'completions', 'chat'] as const;
export type Verb = (typeof VERBS)[number];

/** Why a model does not take a verb, with the route that it does take; undefined if it does. */
export function wrongRoute({ name, spec: { task = 'classification' } }: CharterModel, verb: Verb): string | undefined {
  if (verb === 'metadata' || verb === 'status') return undefined;
  const verbs: readonly OpenAiVerb[] =
    task === 'embedding' ? ['embeddings'] : task === 'generation' ? ['chat', 'completions'] : [];
  if (verb === 'predict' ? verbs.length === 0 : verbs.includes(verb)) return undefined;
  const paths = verbs.map((one) => OPENAI_PATHS.get(one)).join(' or ') || `/v1/models/${name}:predict`;
  return `Model "${name}" has the task ${task}. Use POST ${paths}.`;
}

/** A model as OpenAI's API lists it. Validators do not know when it was created. */
export const openAiModelOf = (name: string): object => ({
  id: name,
  object: 'model',
  created: 0,
  owned_by: 'murmuration',
});
