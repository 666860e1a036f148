import { isRecord } from '../../../lib/base/index.ts';
import type { Call } from '../types.ts';
import { jsonObjectIn } from './messages.ts';

/** Only so much of a text counts, so that questions about one document meet. Shorter prompts are cheap anywhere. */
const MAX_CHARACTERS = 512;
const MAX_TOKENS = 128;

export const isCompletion = ({ verb }: Pick<Call, 'verb'>): boolean => verb === 'chat' || verb === 'completions';

/**
 * A text that is the same for all turns of a conversation: the client's `prompt_cache_key`, or else the beginning.
 * It needs no tokenizer, which a validator without the base lacks. The body has not been checked yet.
 */
export function conversationOf({ body }: Pick<Call, 'body'>): string {
  const { prompt_cache_key: key, cache_salt: salt, messages, prompt } = jsonObjectIn(body) ?? {};
  const turns = Array.isArray(messages) ? messages.filter(isRecord) : [];
  // A system prompt alone would send all users of an application to one validator.
  const beginning = [prompt, turns[0]?.content, turns.find(({ role }) => role === 'user')?.content];
  return JSON.stringify([salt, ...(key ? [key] : beginning)].map(startOf));
}

/** Of a text, or of a list of texts, tokens or parts of a message. */
function startOf(value: unknown): string {
  const parts = Array.isArray(value) ? value.slice(0, MAX_TOKENS).flat().slice(0, MAX_TOKENS) : [value];
  return parts
    .map((part: unknown) => (isRecord(part) ? part.text : part))
    .filter((part) => typeof part === 'string' || typeof part === 'number')
    .join(' ')
    .slice(0, MAX_CHARACTERS);
}
