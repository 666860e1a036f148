import { trimEnd, trimStart, WORD } from './characters.ts';
import type { AddedToken } from './library.ts';

/** An added token, or the text between two of them. */
export type Section = AddedToken | string;

const ENDS_IN_WORD = new RegExp(`[${WORD}]$`, 'u');
const STARTS_IN_WORD = new RegExp(`^[${WORD}]`, 'u');

/** A pattern for any of these texts. Of several at one place it finds the longest. */
export function anyOf(texts: Iterable<string>): RegExp {
  const sorted = [...new Set(texts)].filter((text) => text !== '').sort((a, b) => b.length - a.length);
  return new RegExp(sorted.map((text) => text.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')).join('|') || '(?!)', 'g');
}

/**
 * Returns a function that splits a text at added tokens. One that follows its `mark` stays text.
 * @param spelling how a token is written in the text
 */
export function tokenSplitter(
  tokens: readonly AddedToken[],
  spelling: (content: string) => string = (content) => content,
): (text: string, mark?: string) => readonly Section[] {
  const byText = new Map(tokens.map((token) => [spelling(token.content), token]));
  const pattern = anyOf(byText.keys());
  return (text, mark) => {
    const sections: Section[] = [];
    let [end, isStripped] = [0, false];
    const textUpTo = (stop: number): string => (isStripped ? trimStart(text.slice(end, stop)) : text.slice(end, stop));
    for (const { 0: found, index } of text.matchAll(pattern)) {
      const token = byText.get(found);
      if (token === undefined || text.charAt(index - 1) === mark) continue;
      if (token.single_word && isInWord(text, index, index + found.length)) continue;
      sections.push(token.lstrip ? trimEnd(textUpTo(index)) : textUpTo(index), token);
      [end, isStripped] = [index + found.length, token.rstrip];
    }
    return [...sections, textUpTo(text.length)].filter((section) => section !== '');
  };
}

const isInWord = (text: string, start: number, end: number): boolean =>
  ENDS_IN_WORD.test(text.slice(Math.max(0, start - 2), start)) || STARTS_IN_WORD.test(text.slice(end, end + 2));
