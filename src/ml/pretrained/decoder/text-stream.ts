import type { Tokenizer } from '../checkpoint/index.ts';

/** What a tokenizer decodes an incomplete character to. */
const REPLACEMENT = '\uFFFD';
/** A character has at most four bytes, so it spans at most as many tokens. */
const CHARACTER_TOKENS = 4;
/** Of a run of tokens that all end within a character, no more than these are decoded together. */
const MAX_PENDING = 64;

/** Decodes tokens one at a time. The tokens before them are decoded too, since many tokenizers drop the space at the start of a text. */
export class TextStream {
  readonly #tokenizer: Pick<Tokenizer, 'decode'>;
  #before: readonly number[];
  #pending: number[] = [];
  /** Whether the tokens before end within a character, which is still to come. */
  #isOpen = false;

  constructor(tokenizer: Pick<Tokenizer, 'decode'>, prompt: readonly number[]) {
    this.#tokenizer = tokenizer;
    // Tokenizers with byte fallback spoil a whole run of bytes if it starts or ends within a character.
    const tails = Array.from({ length: CHARACTER_TOKENS }, (_, more) => prompt.slice(-1 - more));
    this.#before = tails.find((tail) => !tokenizer.decode(tail).includes(REPLACEMENT)) ?? [];
  }

  /** The text that is complete with this token. */
  push(token: number): string {
    this.#pending.push(token);
    const text = this.rest();
    const isOpen = text.endsWith(REPLACEMENT);
    if (isOpen && this.#pending.length < MAX_PENDING) return '';
    this.#isOpen = isOpen;
    // A special token has no text, and must not look like the start.
    if (text !== '' || this.#tokenizer.decode(this.#before) === '') this.#before = this.#pending;
    this.#pending = [];
    return isOpen ? text.slice(0, -1) : text;
  }

  /** The text that was held back. */
  rest(): string {
    const { decode } = this.#tokenizer;
    const known = decode(this.#before).slice(0, this.#isOpen ? -1 : undefined);
    const all = decode([...this.#before, ...this.#pending]);
    return all.startsWith(known) ? all.slice(known.length) : decode(this.#pending);
  }
}

/** Decodes the very bytes that a grammar has seen, without a space at the start, which tokenizers like SentencePiece put there. */
export class ByteStream {
  readonly #tokenizer: Pick<Tokenizer, 'bytesOf'>;
  readonly #decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  #isAtStart: boolean;

  constructor(tokenizer: Pick<Tokenizer, 'bytesOf'>, isContinued = false) {
    this.#isAtStart = !isContinued;
    this.#tokenizer = tokenizer;
  }

  push(token: number): string {
    const text = this.#decoder.decode(this.#tokenizer.bytesOf(token), { stream: true });
    const hasSpace = this.#isAtStart && text.startsWith(' ');
    this.#isAtStart = false;
    return hasSpace ? text.slice(1) : text;
  }

  rest(): string {
    return this.#decoder.decode();
  }
}

/** Ends a stream of text before the first stop text. It holds back what may be the start of one. */
export class StopTexts {
  readonly #stops: readonly string[];
  #held = '';

  constructor(stops: readonly string[]) {
    this.#stops = stops.filter((stop) => stop !== '');
  }

  /** @param canStop if false, a stop text that ends in `more` is ordinary text */
  push(more: string, isLast: boolean, canStop = true): { readonly text: string; readonly stopText?: string } {
    const text = this.#held + more;
    const startOf = (stop: string): number => text.indexOf(stop, this.#held.length - stop.length + 1);
    const [stopText] = this.#stops
      .filter((stop) => canStop && startOf(stop) >= 0)
      .sort((a, b) => startOf(a) - startOf(b));
    if (stopText !== undefined) return { text: text.slice(0, startOf(stopText)), stopText };
    let safe = isLast ? text.length : 0;
    while (safe < text.length && !this.#stops.some((stop) => stop.startsWith(text.slice(safe)))) safe++;
    this.#held = text.slice(safe);
    return { text: text.slice(0, safe) };
  }
}
