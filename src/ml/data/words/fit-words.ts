/** Gives the words of a column their effects, from the training rows alone. Pure. See ADR 119. */
import { type Effects, effectCount } from '../codes/effects.ts';
import { type FittedColumn, FOLDS, mostFrequent, type TrainingRows } from '../codes/fitted-column.ts';
import type { Dataset } from '../dataset.ts';
import { commonCounts, MIN_ROWS } from '../few-rows/tally.ts';
import { labelsAt } from '../label-arrays.ts';
import { rowsWhere } from '../row-arrays.ts';
import { safe } from '../safe-text.ts';
import type { SourceColumn } from '../schema.ts';
import type { Rows } from '../split.ts';
import { mix } from '../validation-rows.ts';
import { sumOfEffects } from './split-words.ts';
import { countsOfWords, wordEffectsOf } from './word-effects.ts';
import { MIN_WORD_ROWS } from './word-survey.ts';

/** Of a larger table, a sample of the rows gives the effects. The memory grows with rows and words, and the time with the effects too. */
const MAX_FITTED = { rows: 200_000, words: 8_000_000, wordsTimesEffects: 32_000_000 } as const;

/** @param text which of the table's texts the column is, from 0 on */
export function fitWords(column: SourceColumn, text: number, training: TrainingRows): FittedColumn {
  const { table, rows, folds, effects, isPublic, maxBytes } = training;
  const { words = [] } = column;
  const { classes } = table;
  const wordsIn = ({ wordsAt }: Dataset, row: number): Uint16Array => wordsAt?.(row, text) ?? new Uint16Array();
  const counts = countsOfWords(
    (function* () {
      for (const row of rows) yield wordsIn(table, row);
    })(),
    words.length,
  );
  const frequent = isPublic
    ? counts.map((count) => (count < MIN_WORD_ROWS ? 0 : count))
    : commonCounts(table, rows, words.length, (row) => wordsIn(table, row));
  const kept = effects === undefined ? mostFrequent(words, frequent, classes, maxBytes) : [...words.keys()];
  const order = kept.toSorted((a, b) => (counts[b] as number) - (counts[a] as number));
  const sample = sampleOf(rows, counts, classes);
  const texts = Array.from(sample, (row) => wordsIn(table, row));
  const without = (fold: number): Effects => {
    const isUsed = (_: unknown, at: number): boolean => folds[sample[at] as number] !== fold;
    const labels = labelsAt(table.labels, sample.filter(isUsed));
    return wordEffectsOf({ texts: texts.filter(isUsed), labels, classes }, words.length, order);
  };
  const all = effects ?? without(FOLDS);
  const byFold = [...Array.from({ length: FOLDS }, (_, fold) => without(fold)), all];
  // A word that nearly all texts have moves all sums of a fold alike. Each fold is moved back, to the mean that new rows will have.
  const meanOf = (ofFeature: readonly number[] = []): number =>
    ofFeature.reduce((sum, effect, word) => sum + effect * (counts[word] as number), 0) / rows.length;
  const shifts = byFold.map((ofFold) => ofFold.map((ofFeature, i) => meanOf(all[i]) - meanOf(ofFeature)));
  return {
    column: {
      ...column,
      words: kept.map((word) => words[word] as string),
      effects: all.map((ofFeature) => kept.map((word) => ofFeature[word] as number)),
    },
    write({ table: from, row, fold }, into, at) {
      const own = wordsIn(from, row);
      for (const [i, ofFeature] of (byFold[fold] as Effects).entries())
        into[at + i] = sumOfEffects(own, ofFeature) + (shifts[fold]?.[i] as number);
    },
    note: (name) =>
      kept.length === 0
        ? safe`No word of column ${name} is in ${isPublic ? MIN_WORD_ROWS : MIN_ROWS} training rows, so nothing is learned from its texts.`
        : undefined,
  };
}

/** @param counts the number of these rows with each word */
function sampleOf(rows: Rows, counts: Int32Array, classes: number): Rows {
  const words = counts.reduce((sum, count) => sum + count, 0);
  const maxWords = Math.min(MAX_FITTED.words, MAX_FITTED.wordsTimesEffects / effectCount(classes));
  const share = Math.min(MAX_FITTED.rows / rows.length, maxWords / words);
  return rowsWhere(rows, (row) => mix(0, row) >>> 0 < share * 2 ** 32);
}
