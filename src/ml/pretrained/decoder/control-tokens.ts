import { isRecord } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { Tokenizer } from '../checkpoint/index.ts';
import { anyOf, type Section, tokenSplitter } from '../checkpoint/tokens/added-tokens.ts';
import type { AddedToken } from '../checkpoint/tokens/library.ts';
import type { Conversation } from './chat-template.ts';

/** Unicode reserves these characters for the internal use of programs. */
const MARKS = Array.from({ length: 32 }, (_, at) => String.fromCharCode(0xfdd0 + at));

export interface ControlTokensOptions {
  readonly tokenizer: Pick<Tokenizer, 'addedTokens' | 'unknownId'>;
  /** The source of the chat template. */
  readonly source: string;
  /** A text with the tokens that begin and end turns. Not every model calls them special. */
  readonly delimiters: string;
}

/**
 * Tells the control tokens that a template writes from the same characters in messages.
 *
 * Each character of a message with which a control token begins or ends gets a mark before it. So no such token can begin or end in a
 * message, however the template trims, cuts or joins the texts.
 */
export class ControlTokens {
  /** Without the token for unknown characters, which any text may give. */
  readonly ids: ReadonlySet<number>;
  readonly #controls: ReadonlySet<Section>;
  readonly #split: ReturnType<typeof tokenSplitter>;
  readonly #markAnswer: Marker;
  readonly #markOther: Marker;

  constructor({ tokenizer: { addedTokens, unknownId }, source, delimiters }: ControlTokensOptions) {
    const specialOrIn = (text: string): readonly AddedToken[] =>
      addedTokens.filter(({ special, content }) =>
        special ? content.trim() !== '' : isTag(content) && text.includes(content),
      );
    const controls = specialOrIn(`${delimiters}\n${source}`);
    this.ids = new Set(controls.map(({ id }) => id).filter((id) => id !== unknownId));
    this.#controls = new Set(controls);
    this.#split = tokenSplitter(addedTokens);
    this.#markOther = markerOf(controls, addedTokens);
    // The model itself writes tags such as <think>, and clients send its answers back.
    this.#markAnswer = markerOf(specialOrIn(delimiters), addedTokens);
  }

  marked({ messages, ...variables }: Conversation, mark: string): Conversation {
    const markOther = (text: string): string => (/^\w+$/.test(text) ? text : this.#markOther(text, mark));
    return {
      ...withTexts(variables, markOther),
      messages: messages.map(({ role, content, ...calls }) => ({
        role: markOther(role),
        content: (role === 'assistant' ? this.#markAnswer : this.#markOther)(content, mark),
        ...withTexts(calls, markOther),
      })),
    };
  }

  /** Splits a rendered text at the added tokens without a mark, and removes the marks. */
  sectionsOf(text: string, mark: string): readonly Section[] {
    return this.#split(text, mark).map((one) => (typeof one === 'string' ? one.replaceAll(mark, '') : one));
  }

  /** The ids of the control tokens among sections. */
  idsIn(sections: readonly Section[]): readonly number[] {
    return sections.flatMap((one) => (typeof one !== 'string' && this.#controls.has(one) ? one.id : []));
  }
}

/** Changes all strings and keys of a JSON value. */
function withTexts<T>(value: T, change: (text: string) => string): T {
  if (typeof value === 'string') return change(value) as T;
  if (Array.isArray(value)) return value.map((item) => withTexts(item, change)) as T;
  return isRecord(value) ? (Object.fromEntries(withTexts(Object.entries(value), change)) as T) : value;
}

/** A character that a conversation does not have. @throws BadInputError */
export function markFor(conversation: object): string {
  const text = JSON.stringify(conversation);
  const mark = MARKS.find((one) => !text.includes(one));
  if (mark !== undefined) return mark;
  throw new BadInputError('The messages have all of the noncharacters U+FDD0 to U+FDEF. Remove them.');
}

/** Vocabularies are also extended by words, signs and runs of spaces, which a template may have by chance. */
const isTag = (content: string): boolean => /\p{L}/u.test(content) && /[\p{P}\p{S}]/u.test(content);

type Marker = (text: string, mark: string) => string;

/** The other added tokens stay whole, unless a control token could be built from them. */
function markerOf(controls: readonly AddedToken[], all: readonly AddedToken[]): Marker {
  const texts = controls.map(({ content }) => content);
  const edges = new Set(texts.flatMap((text) => text.trim().match(/^.|.$/gsu) ?? []));
  const [joined, anyControl] = [texts.join('\0'), anyOf(texts)];
  const whole = all.map(({ content }) => content).filter((one) => one.search(anyControl) < 0 && !joined.includes(one));
  const pattern = anyOf([...edges, ...whole]);
  return (text, mark) => text.replace(pattern, (found) => (edges.has(found) ? mark + found : found));
}
