import { characterMap } from './character-map.ts';
import { CHINESE, CONTROL, MARK, NONSPACING_MARK, normalForm, trimEnd, trimStart } from './characters.ts';
import { type Library, type Place, patternOf, type Step } from './library.ts';

export type Normalizer = (text: string, place: Place) => string;

/** The `normalizer` of tokenizer.json. */
export function normalizerOf(steps: readonly Step[], library: Library): Normalizer {
  const all = steps.map((step) => normalizer(step, library));
  return (text, place) => all.reduce((result, normalize) => normalize(result, place), text);
}

function normalizer(step: Step, library: Library): Normalizer {
  const { type } = step;
  switch (type) {
    case 'NFC':
    case 'NFD':
    case 'NFKC':
    case 'NFKD':
      return (text) => normalForm(text, type);
    case 'BertNormalizer':
      return (text) => bertNormalized(text, step);
    case 'Precompiled':
      return characterMap(String(step.precompiled_charsmap ?? ''));
    case 'Lowercase':
      return lowerCase;
    case 'StripAccents':
      return (text) => text.replace(MARK, '');
    case 'Prepend':
      return (text, place) => (text === '' || place === 'continuation' ? text : `${step.prepend}${text}`);
    case 'Strip':
      return (text) => {
        const rest = step.strip_left ? trimStart(text) : text;
        return step.strip_right ? trimEnd(rest) : rest;
      };
    case 'Replace': {
      const pattern = patternOf(step, library);
      return (text) => text.replace(pattern, () => String(step.content ?? ''));
    }
    default:
      throw new TypeError(`the normalizer ${type} is unknown`);
  }
}

/** Each character by itself, so a word does not get a final sigma. */
const lowerCase = (text: string): string => text.replaceAll('Σ', 'σ').toLowerCase();

function bertNormalized(given: string, step: Step): string {
  let text = given;
  if (step.clean_text) text = text.replace(CONTROL, '').replace(/\p{White_Space}/gu, ' ');
  if (step.handle_chinese_chars) text = text.replace(CHINESE, ' $& ');
  if (step.strip_accents ?? step.lowercase) text = normalForm(text, 'NFD').replace(NONSPACING_MARK, '');
  return step.lowercase ? lowerCase(text) : text;
}
