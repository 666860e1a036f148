/** Guesses the task of a table, and what to do with each of its columns, from a sample of its rows. Pure. */
import { defined } from '../../../lib/base/index.ts';
import { MAX_CODES } from '../codes/code-survey.ts';
import { DataError } from '../errors.ts';
import { listedInFull } from '../names.ts';
import { concat, fromData, type SafeText, safe } from '../safe-text.ts';
import { SEVERAL_LABELS_ADVICE, severalLabelsIn } from '../several-labels.ts';
import type { CellTable } from '../text/cell-table.ts';
import type { TableRecord } from '../text/cells.ts';
import { columnFor } from '../text/column-names.ts';
import type { Layout } from '../text/layout.ts';
import { columnsIn, leaks, leaksByGaps, namesOf, type SampledColumn, SENTENCE_WORDS } from './column-roles.ts';
import { taskNotes } from './doubtful-task.ts';
import type { Inspection, InspectOptions } from './inspection.ts';
import { tellsLabel } from './tells-label.ts';
import { constantNotes } from './unused-columns.ts';
import { wordColumns, wordNotes } from './word-columns.ts';

const TITLE_WORDS = 3;
/** A table with more features than this besides its texts gets no pretrained model. */
const MAX_BESIDE_TEXTS = 3;
const MAX_DROPPED_SHARE = 0.1;

export type Guess = Pick<Inspection, 'task' | 'data' | 'leaks' | 'notes'>;

/** @param options `share` is that of the table's rows which are among the records */
export function guessSettings(
  table: CellTable,
  layout: Layout,
  records: readonly TableRecord[],
  options: InspectOptions & { readonly share: number },
): Guess {
  const { spec, isPretrained, share } = options;
  const { keep = [] } = spec;
  const columnAt = columnsIn(table, layout, records, spec.missingValues);
  const label = columnAt(layout.labelAt);
  const isRegression =
    spec.task === undefined ? spec.classes === undefined && label.isQuantity : spec.task === 'regression';
  const task = isRegression ? 'regression' : 'classification';
  if (!isRegression && spec.task === undefined && label.isUnique(0.9) && label.isFreeText) {
    const several = label.hasWords(SENTENCE_WORDS) ? undefined : severalLabelsIn([...new Set(label.cells)]);
    throw new DataError(
      'LabelOutOfRange',
      concat(
        safe`Nearly every row of ${table.name} has another text in column ${fromData(label.name)}, so these are no classes. `,
        several === undefined ? 'Set data.label to another column.' : safe`${several}. ${SEVERAL_LABELS_ADVICE}`,
      ),
    );
  }
  const doubts = (spec.task ?? spec.classes) === undefined ? taskNotes(label, isRegression) : [];
  const kept = keep.map((name) => columnFor(name, 'data.keep', { ...layout, file: table.name }));
  const stated = (spec.words ?? []).map((name) => columnFor(name, 'data.words', { ...layout, file: table.name }));
  const features = layout.features.filter((at) => !kept.includes(at) && !stated.includes(at)).map(columnAt);
  const firstRowsAt = columnsIn(table, layout, layout.sample);
  const identifiers = layout.features
    .map(firstRowsAt)
    .filter((one) => one.isIdentifier)
    .map(({ name }) => name);
  const textual = features
    .filter(({ name }) => !spec.categories?.includes(name))
    .filter((one) => one.isFreeText || (identifiers.includes(one.name) && one.isUnique(0.9)));
  const sentences = features.filter((one) => one.hasWords(SENTENCE_WORDS));
  const others = layout.features.length - new Set([...textual, ...sentences]).size;
  const isExtended = spec.columnEncoding === 'extended';
  const coded = isExtended ? codedAmong(textual, share) : [];
  const hasOnlyCodes =
    coded.some((one) => one.isOpaque) &&
    textual.every((one) => one.isOpaque || identifiers.includes(one.name) || (coded.includes(one) && !one.hasWords(2)));
  const isMostlyText = sentences.length > 0 ? others <= MAX_BESIDE_TEXTS : others === 0 && !hasOnlyCodes;
  const isText = isPretrained === true || isMostlyText;
  const texts = isText && (spec.text ?? spec.words) === undefined ? textColumns(table.name, features) : [];
  // The Model of an invitation has a schema, which cannot have words.
  const canUseWords = isExtended && options.isForInvitation !== true;
  const wanted = layout.features.filter((at) => kept.includes(at) && !stated.includes(at)).map(columnAt);
  const hasTellingColumn = (): boolean => {
    const usable = features.filter((one) => !texts.includes(one) && (!textual.includes(one) || coded.includes(one)));
    // A copy of the label, such as its name beside its number, is no reason to give up the pretrained model.
    const honest = usable.filter((one) => !leaks(one, label, isRegression));
    return [...honest, ...wanted].some((one) => tellsLabel(one, label, isRegression));
  };
  const isTextAlone = texts.length > 0 && (isPretrained === true || !canUseWords || !hasTellingColumn());
  const text = spec.text ?? (isTextAlone ? namesOf(texts) : undefined);
  if (text !== undefined)
    return { task, data: { label: label.name, text: [...text], missing: spec.missing ?? 'drop' }, notes: doubts };

  const mayHaveWords = ({ name }: SampledColumn): boolean => canUseWords && !spec.categories?.includes(name);
  const isPhrase = (one: SampledColumn): boolean =>
    one.hasWords(TITLE_WORDS) && one.isFreeText && !identifiers.includes(one.name) && !one.hasCodes(share);
  const candidates = features.filter((one) => mayHaveWords(one) && (texts.includes(one) || isPhrase(one)));
  // With drop or refuse, a remark that most rows lack would cost these rows.
  const costsNoRows = (one: SampledColumn): boolean => (spec.missing ?? 'fill') === 'fill' || !one.cells.includes('');
  const given = [...new Set(stated)].map(columnAt);
  const worded = wordColumns({
    stated: given,
    kept: wanted.filter((one) => mayHaveWords(one) && isPhrase(one)),
    found: candidates.filter((one) => texts.includes(one) || costsNoRows(one)),
  });
  const keptNames = namesOf(kept.map(columnAt));
  const leaking = worded.filter((one) => !isRegression && !keptNames.includes(one.name) && leaksByGaps(one, label));
  const alone = isText ? texts : sentences.filter((one) => worded.includes(one)).slice(0, 1);
  const asCodes = coded.filter((one) => !worded.includes(one));
  const unused = textual.filter((one) => !coded.includes(one) && !worded.includes(one));
  const used = features.filter((one) => !unused.includes(one) && !worded.includes(one));
  const codes = used.filter((one) => one.hasMixedCodes && !spec.categories?.includes(one.name));
  const categories = extended(spec.categories, codes);
  const missing = spec.missing ?? (isExtended ? 'fill' : missingFor(table.name, label, used));
  return {
    task,
    data: defined({
      label: label.name,
      ignore: extended(spec.ignore, unused),
      categories,
      words: extended(spec.words, worded.slice(given.length)),
      missing,
    }),
    leaks: namesOf([...used.filter((one) => leaks(one, label, isRegression)), ...leaking]),
    notes: [
      ...doubts,
      ...(unused.length === 0
        ? []
        : [`Left out as identifiers, or as texts with too many values: ${listedInFull(namesOf(unused))}.`]),
      ...(asCodes.length === 0 || options.isForInvitation === true
        ? []
        : [`Used as codes, by the labels that each has in the training rows: ${listedInFull(namesOf(asCodes))}.`]),
      ...wordNotes({
        worded,
        leftOut: unused.filter((one) => candidates.includes(one)),
        alone: given.length > 0 ? [] : alone,
      }),
      ...(codes.length === 0
        ? []
        : [
            `Used as categories, since they have words among their numbers: ${listedInFull(namesOf(codes))}. ` +
              'If a word means a missing number, add it to data.missingValues.',
          ]),
      ...(share < 1 ? [] : constantNotes(used)),
    ],
  };
}

/** The columns with codes, without those that have more of them than validators take. */
function codedAmong(columns: readonly SampledColumn[], share: number): readonly SampledColumn[] {
  const coded = columns.filter((one) => one.hasCodes(share));
  return coded.filter((one) => one.valuesInTable(share) <= MAX_CODES / coded.length);
}

/** With `fill`, later exports and rows to predict may have gaps too. A label cannot be filled. @throws DataError if `drop` loses much */
function missingFor(file: SafeText, label: SampledColumn, features: readonly SampledColumn[]): 'fill' | 'drop' {
  const labelled = [...label.cells.keys()].filter((row) => label.cells[row] !== '');
  if (labelled.length === label.cells.length) return 'fill';
  const present = features.filter(({ cells }) => cells.some((cell) => cell !== ''));
  const lost = labelled.filter((row) => present.some(({ cells }) => cells[row] === '')).length;
  if (lost <= MAX_DROPPED_SHARE * labelled.length) return 'drop';
  throw new DataError(
    'DataMalformed',
    concat(
      safe`Some rows of ${file} have no ${fromData(label.name)}. Remove them. Or set data.missing to drop, which also leaves out the `,
      safe`${Math.round((100 * lost) / labelled.length)} % of the others that have missing cells.`,
    ),
  );
}

/** A list of the spec with further columns. It must not be empty. */
const extended = (given: string[] | undefined, columns: readonly SampledColumn[]): string[] | undefined =>
  columns.length === 0 ? given : [...new Set([...(given ?? []), ...namesOf(columns)])];

/** Those with several words, such as subject and body, or else those with any. @throws DataError if there is none */
function textColumns(file: SafeText, features: readonly SampledColumn[]): readonly SampledColumn[] {
  for (const words of [TITLE_WORDS, 1]) {
    const found = features.filter((one) => one.hasWords(words) && !one.isIdentifier);
    if (found.length > 0) return found;
  }
  throw new DataError(
    'DataMalformed',
    safe`${file} has no column of texts for a pretrained model. If it has, set data.text to its name.`,
  );
}
