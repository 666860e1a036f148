/** Models such as Qwen3 think aloud between two tags, before they answer. */
import type { Tokenizer } from '../checkpoint/index.ts';

export const THOUGHT = { start: '<think>', end: '</think>' } as const;

/** Enough tokens for a tag that is spelled letter by letter, and the white space after it. */
const TAIL_TOKENS = 16;

/** After a prompt, the model may begin a thought, is within one that the template has begun, or answers at once. */
export type ThoughtState = 'possible' | 'open' | 'closed';

export const isThoughtTag = (text: string): boolean => text === THOUGHT.start || text === THOUGHT.end;

/** Whether the vocabulary or the chat template knows the tags. */
export const knowsThoughts = ({ addedTokens }: Pick<Tokenizer, 'addedTokens'>, template: string): boolean =>
  Object.values(THOUGHT).some((tag) => template.includes(tag) || addedTokens.some(({ content }) => content === tag));

export function thoughtStateAfter(prompt: string): ThoughtState {
  if (prompt.trimEnd().endsWith(THOUGHT.start)) return 'open';
  return prompt.trimEnd().endsWith(THOUGHT.end) ? 'closed' : 'possible';
}

export const thoughtStateOf = (prompt: readonly number[], { bytesOf }: Pick<Tokenizer, 'bytesOf'>): ThoughtState =>
  thoughtStateAfter(Buffer.concat(prompt.slice(-TAIL_TOKENS).map((token) => bytesOf(token))).toString());

/** What a model writes before its answer. */
export function thoughtText(reasoning: string, state: ThoughtState): string {
  const rest = `${reasoning}\n${THOUGHT.end}\n\n`;
  if (state === 'open') return rest;
  return state === 'closed' || reasoning === '' ? '' : `${THOUGHT.start}\n${rest}`;
}

/** Splits a streamed answer into its thought and the rest. Only a tag at the start begins one. White space around it is dropped. */
export class ThoughtParser {
  #state: 'beforeTag' | 'beforeThought' | 'thought' | 'beforeAnswer' | 'answer';
  /** White space, and what may be the start of a tag. */
  #held = '';

  constructor(state: ThoughtState) {
    this.#state = ({ possible: 'beforeTag', open: 'beforeThought', closed: 'answer' } as const)[state];
  }

  get isThinking(): boolean {
    return this.#state === 'beforeThought' || this.#state === 'thought';
  }

  push(more: string, isLast: boolean): { readonly reasoning: string; readonly text: string } {
    this.#held += more;
    if (this.#state === 'beforeTag') this.#readTag(isLast);
    if (this.#state === 'beforeThought') this.#skipSpace('thought');
    const reasoning = this.#state === 'thought' ? this.#readThought(isLast) : '';
    if (this.#state === 'beforeAnswer') this.#skipSpace('answer');
    return { reasoning, text: this.#state === 'answer' ? this.#take(this.#held.length) : '' };
  }

  #readTag(isLast: boolean): void {
    const text = this.#held.trimStart();
    if (text.startsWith(THOUGHT.start)) {
      this.#held = text.slice(THOUGHT.start.length);
      this.#state = 'beforeThought';
    } else if (isLast || !THOUGHT.start.startsWith(text)) this.#state = 'answer';
  }

  #skipSpace(next: 'thought' | 'answer'): void {
    this.#held = this.#held.trimStart();
    if (this.#held !== '') this.#state = next;
  }

  #readThought(isLast: boolean): string {
    const held = this.#held;
    const end = held.indexOf(THOUGHT.end);
    if (end >= 0) {
      this.#state = 'beforeAnswer';
      this.#take(end + THOUGHT.end.length);
      return held.slice(0, end).trimEnd();
    }
    const bracket = held.lastIndexOf('<');
    const mayEnd = !isLast && bracket >= 0 && THOUGHT.end.startsWith(held.slice(bracket));
    return this.#take((mayEnd ? held.slice(0, bracket) : held).trimEnd().length);
  }

  #take(length: number): string {
    const text = this.#held.slice(0, length);
    this.#held = this.#held.slice(length);
    return text;
  }
}
