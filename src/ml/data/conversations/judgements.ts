/** What a file says about the worth of its answers. Pure. */
import { DataError } from '../errors.ts';
import { notData, type SafeText, safe } from '../safe-text.ts';
import type { Fields } from './fields.ts';

/** As KTO in trl and LLaMA-Factory has them, and as products export their thumbs. */
const MARKS = ['label', 'kto_tag', 'thumbs', 'thumbs_up', 'feedback', 'rating', 'vote'];
const BAD = /^(false|(0|-1)(\.0)?|no|bad|(thumbs?[-_ ]?)?down|dislike|negative|rejected|👎)$/iu;

/** Rows with these keys need a loss that compares texts. */
const COMPARISONS = [
  { keys: ['chosen', 'rejected'], good: 'chosen' },
  { keys: ['chosen_response', 'rejected_response'], good: 'chosen_response' },
  { keys: ['preferred_output', 'non_preferred_output'], good: 'preferred_output' },
  { keys: ['anchor', 'positive'] },
  { keys: ['query', 'positive'] },
  { keys: ['query', 'pos'] },
];

export const JUDGEMENTS: readonly string[] = [...MARKS, ...COMPARISONS.flatMap(({ keys }) => keys)];

export const isMarkedBad = (fields: Fields): boolean =>
  MARKS.map((key) => fields.get(key)).some((value) => typeof value !== 'object' && BAD.test(String(value).trim()));

export const comparisonIn = (fields: Fields): (typeof COMPARISONS)[number] | undefined =>
  COMPARISONS.find(({ keys }) => keys.every((key) => fields.has(key)));

/** @param place a file or a row @throws DataError if it has preferences or pairs */
export function refuseComparison(fields: Fields, place: SafeText): void {
  const { keys, good } = comparisonIn(fields) ?? {};
  if (keys === undefined) return;
  const what = safe`${good === undefined ? safe`pairs of related texts` : safe`preferences`} ("${notData(keys.join('" and "'))}")`;
  const instead =
    good === undefined ? '' : safe` To learn only the good answers, put "${notData(good)}" under the key "completion".`;
  throw new DataError(
    'DataMalformed',
    safe`${place} has ${what}, which are trained with your own code. Start from samples/code/preferences/train.py.${instead}`,
  );
}
