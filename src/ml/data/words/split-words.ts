/**
 * Splits a text into words. Stored versions depend on these rules, and python/murmuration/tables/words.py has the same. They name ranges
 * of characters, since classes such as \p{L} differ between the Unicode versions of Node and Python. Pure. See ADR 119.
 */
import { folded } from '../names.ts';

/** Spaces, punctuation, control characters, and what only changes the look of an emoji. */
const BETWEEN =
  String.raw`\x00-\x2f\x3a-\x60\x7b-\xbf\xd7\xf7\u0589\u060c\u061b\u061f\u06d4\u0964\u0965\u1361-\u1368` +
  String.raw`\u2000-\u206f\u2e00-\u2e7f\u3000-\u3004\u3008-\u303f\u30fb\ud800-\udfff\ufe00-\ufe0f\ufff0-\uffff`;
/** Symbols, emoji, and scripts without spaces: Thai, Lao, Tibetan, Burmese, Khmer, Japanese and Chinese. */
const ALONE =
  String.raw`\u0e00-\u109f\u1780-\u17ff\u20a0-\u2bff\u3005-\u3007\u3040-\u30fa\u30fc-\u9fff\uf900-\ufaff` +
  String.raw`\u{1f000}-\u{1faff}\u{20000}-\u{3ffff}`;
/** A longer run of letters is cut into pieces. */
const MAX_LETTERS = 40;
const WORD = new RegExp(`[${ALONE}]|[^${BETWEEN}${ALONE}]{1,${MAX_LETTERS}}`, 'gu');

/**
 * The words of a text in lower case, and each pair of neighbours, which counts as a word too. "Not good!" gives `not`, `good` and
 * `not good`. In scripts without spaces, each character is a word, so that the pairs are most of the real words.
 */
export function* wordsOf(text: string): Generator<string> {
  let previous: string | undefined;
  // Which of its two forms a Greek sigma gets in lower case depends on the characters around it.
  for (const [word] of folded(text).replaceAll('ς', 'σ').matchAll(WORD)) {
    yield word;
    if (previous !== undefined) yield `${previous} ${word}`;
    previous = word;
  }
}

const indexes = new WeakMap<readonly string[], ReadonlyMap<string, number>>();

function indexOf(vocabulary: readonly string[]): ReadonlyMap<string, number> {
  const index = indexes.get(vocabulary) ?? new Map(vocabulary.map((word, at) => [word, at]));
  indexes.set(vocabulary, index);
  return index;
}

export function hasKnownWord(text: string, vocabulary: readonly string[]): boolean {
  const index = indexOf(vocabulary);
  // Most texts begin with one, and need not be split twice.
  if (index.has(/^[a-z0-9]{1,40}(?= |$)/i.exec(text)?.[0].toLowerCase() ?? '')) return true;
  for (const word of wordsOf(text)) if (index.has(word)) return true;
  return false;
}

/** The indexes of the words of a text that a vocabulary has, each once, in the order of the text. */
export function knownWordsOf(text: string, vocabulary: readonly string[]): readonly number[] {
  const index = indexOf(vocabulary);
  const found = new Set<number>();
  for (const word of wordsOf(text)) {
    const at = index.get(word);
    if (at !== undefined) found.add(at);
  }
  return [...found];
}

/** What a text gives to one feature. @param effects of each word of the vocabulary */
export function sumOfEffects(words: Iterable<number>, effects: readonly number[]): number {
  let sum = 0;
  for (const word of words) sum += effects[word] as number;
  return sum;
}
