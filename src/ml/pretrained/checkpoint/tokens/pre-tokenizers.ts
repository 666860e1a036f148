import { PUNCTUATION, SPACE, WORD } from './characters.ts';
import { type Library, type Place, patternOf, type Step } from './library.ts';

export type PreTokenizer = (text: string, place: Place) => readonly string[];

const NO_SPACES = /\P{White_Space}+/gu;
const WORDS_AND_SIGNS = new RegExp(`[${WORD}]+|[^${WORD}${SPACE}]+`, 'gu');
const GPT2_WORDS = new RegExp(
  String.raw`'(?:[stmd]|re|ve|ll)| ?\p{L}+| ?\p{N}+| ?[^${SPACE}\p{L}\p{N}]+|${SPACE}+(?![^${SPACE}])|${SPACE}+`,
  'gu',
);

/** The `pre_tokenizer` of tokenizer.json. It splits a text into words, and no token spans two of them. */
export function preTokenizerOf(steps: readonly Step[], library: Library): PreTokenizer {
  const all = steps.map((step) => preTokenizer(step, library));
  return (text, place) => {
    const placeOf = (word: string, at: number): Place => (at === 0 && text.startsWith(word) ? place : 'later');
    return all.reduce((words, step) => words.flatMap((word, at) => step(word, placeOf(word, at))), [text]);
  };
}

function preTokenizer(step: Step, library: Library): PreTokenizer {
  switch (step.type) {
    case 'WhitespaceSplit':
      return (text) => matches(text, NO_SPACES);
    case 'Whitespace':
      return (text) => matches(text, WORDS_AND_SIGNS);
    case 'BertPreTokenizer':
      return (text) => matches(text, NO_SPACES).flatMap((word) => split(word, PUNCTUATION, 'Isolated'));
    case 'Punctuation':
      return (text) => split(text, PUNCTUATION, step.behavior);
    case 'Digits':
      return (text) => matches(text, step.individual_digits ? /\p{N}|\P{N}+/gu : /\p{N}+|\P{N}+/gu);
    case 'FixedLength':
      return (text) => matches(text, new RegExp(`.{1,${Number(step.length)}}`, 'gsu'));
    case 'Split': {
      const pattern = patternOf(step, library);
      return (text) => split(text, pattern, step.behavior, step.invert === true);
    }
    case 'Replace': {
      const pattern = patternOf(step, library);
      return (text) => [text.replace(pattern, String(step.content ?? ''))];
    }
    case 'ByteLevel':
      return byteLevel(step, library);
    case 'Metaspace':
      return metaspace(step, library);
    default:
      throw new TypeError(`the pre-tokenizer ${step.type} is unknown`);
  }
}

function byteLevel(step: Step, library: Library): PreTokenizer {
  const letters = new library.ByteLevelPreTokenizer({}).byte_encoder;
  const asBytes = (word: string): string => Buffer.from(word).reduce((text, byte) => text + letters[byte], '');
  return (given, place) => {
    const text = step.add_prefix_space && place !== 'continuation' ? startingWith(' ', given) : given;
    return (step.use_regex === false ? [text] : matches(text, GPT2_WORDS)).map(asBytes);
  };
}

function metaspace(step: Step, library: Library): PreTokenizer {
  const space = String(step.replacement ?? '▁');
  const spaces = patternOf({ pattern: { String: space } }, library);
  const scheme = step.add_prefix_space === false ? 'never' : (step.prepend_scheme ?? 'always');
  return (given, place) => {
    const isPrepended = scheme === 'always' ? place !== 'continuation' : scheme === place;
    const text = startingWith(isPrepended ? space : '', given.replaceAll(' ', space));
    return step.split === false ? [text] : split(text, spaces, 'MergedWithNext');
  };
}

const startingWith = (prefix: string, text: string): string => (text.startsWith(prefix) ? text : prefix + text);

const matches = (text: string, pattern: RegExp): readonly string[] => text.match(pattern) ?? [];

/** @param behavior what becomes of the delimiters. They are the matches, or with `isInverted` all that is between them */
function split(text: string, pattern: RegExp, behavior: unknown, isInverted = false): readonly string[] {
  const words: string[] = [];
  let wasDelimiter: boolean | undefined;
  const add = (part: string, isDelimiter: boolean): void => {
    const isJoined =
      (behavior === 'Contiguous' && isDelimiter === wasDelimiter) ||
      (behavior === 'MergedWithPrevious' && isDelimiter && wasDelimiter === false) ||
      (behavior === 'MergedWithNext' && !isDelimiter && wasDelimiter === true);
    if (!(behavior === 'Removed' && isDelimiter)) words.push(isJoined ? words.pop() + part : part);
    wasDelimiter = isDelimiter;
  };
  let end = 0;
  // Not `matchAll`, which copies the pattern for each word.
  text.replace(pattern, (match: string, ...rest: unknown[]) => {
    const start = rest.find((one) => typeof one === 'number') ?? 0;
    if (start > end) add(text.slice(end, start), isInverted);
    add(match, !isInverted);
    end = start + match.length;
    return '';
  });
  if (end < text.length) add(text.slice(end), isInverted);
  return words.filter((word) => word !== '');
}
