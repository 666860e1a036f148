/** Classes of characters as the library tokenizers has them. JavaScript's `\s` and `\w` are others. */

export const SPACE = String.raw`\p{White_Space}`;
export const WORD = String.raw`\p{Alphabetic}\p{M}\p{Nd}\p{Pc}\p{Join_Control}`;

const IS_SPACE = /\p{White_Space}/u;

export const trimStart = (text: string): string => text.replace(/^\p{White_Space}+/u, '');

export function trimEnd(text: string): string {
  let end = text.length;
  while (IS_SPACE.test(text.charAt(end - 1))) end--;
  return text.slice(0, end);
}

/** The content of a character class, from hexadecimal code points and ranges of them. */
const ranges = (list: string): string => list.replace(/\w+/g, '\\u{$&}').replace(/\s/g, '');

// Python's tables of categories and normal forms are years older than Node's. These ranges have the characters that they lack, as found
// by comparing tokenizers 0.23 with Unicode 17.
const NEWER_PUNCTUATION = ranges(`
  61d 9fd-a76 c77-c84 1b4e-1b4f 1b7d-1b7f 2e43-2e5d 10d6e-10f89 113d4-1145d 11660-116b9 1183b-11fff 12ff1-12ff2
  16d6d-16fe2 1e5ff-1e95f`);
const NEWER_NONSPACING = ranges(`
  7fd 897-8e1 9fe afa-aff b55 c04-c3c d00 d3b-d3c d81 eba ece 180f-1886 1abf-1aeb 1df6-1dfb a82c a8c5 a8ff a9bd
  10d24-10f85 11070-11074 110c2 111c9 111cf 1123e-11241 1133b 113bb-1145e 1182f-1612f 16f4f 16fe4 1cf00-1cf46
  1e000-1e6f5 1e944-1e94a`);
const NEWER_MARKS = ranges(`
  7fd 897-8d3 9fe afa-aff b55 c04-c3c cf3-d00 d3b-d3c d81 eba ece 1715 180f 1abf-1aeb 1cf7 1df6-1dfa a82c a8ff
  10d24-10f85 11070-11074 110c2 11145-11146 111c9 111ce-111cf 11241 1133b 113b8-113e2 1145e 1182c-11b67
  11d31-1612f 16f4f 16f7f-16f87 16fe4-16ff1 1cf00-1cf46 1e08f-1e6f5`);
const NEWER_FORMS = ranges(`
  32ff a7f1-a7f4 ab69 105c9 105e4 10781-10785 10787-107b0 107b2-107ba 11383 11385 1138e 11391 113c5 113c7-113c8
  11938 16121-16128 16d68-16d6a 1ccd6-1ccf9 1e030-1e06d 1f16c 1fbf0-1fbf9`);
const NEWER_CONTROLS = ranges('890-8e2 110cd-1343f');

const classOf = (content: string): RegExp => new RegExp(`[${content}]`, 'gv');

export const PUNCTUATION = classOf(`[\\p{P}--[${NEWER_PUNCTUATION}]]${ranges('21-2f 3a-40 5b-60 7b-7e 166d 111c9')}`);
export const NONSPACING_MARK = classOf(`[\\p{Mn}--[${NEWER_NONSPACING}]]${ranges('1734 1171e')}`);
export const MARK = classOf(`[\\p{M}--[${NEWER_MARKS}]]${ranges('1cf2-1cf3')}`);
/** What BERT removes from a text. */
export const CONTROL = classOf(String.raw`[\p{Cc}\p{Cf}\p{Co}\ufffd]--[\t\n\r${NEWER_CONTROLS}]`);
export const CHINESE = classOf(ranges('3400-4dbf 4e00-9fff f900-faff 20000-2a6df 2a700-2b81f 2b920-2ceaf 2f800-2fa1f'));

const NOT_NORMALIZED = new RegExp(`([${NEWER_FORMS}[\\p{M}&&[${NEWER_MARKS}]]])`, 'v');

export const normalForm = (text: string, form: 'NFC' | 'NFD' | 'NFKC' | 'NFKD'): string =>
  text
    .split(NOT_NORMALIZED)
    .map((part, at) => (at % 2 === 0 ? part.normalize(form) : part))
    .join('');
