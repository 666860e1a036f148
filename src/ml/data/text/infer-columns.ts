/** Infers the columns of a table in a pass over all of its rows. */

import { CodeSurvey, MAX_CODES } from '../codes/code-survey.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { listedInFull } from '../names.ts';
import { MAX_OCCURRENCES, type Problems } from '../problems.ts';
import { type SafeText, safe } from '../safe-text.ts';
import type { SourceColumn } from '../schema.ts';
import { WordSurvey } from '../words/word-survey.ts';
import type { CellTable } from './cell-table.ts';
import type { TableRecord } from './cells.ts';
import { caseNotes, columnFor, nameOfColumn } from './column-names.ts';
import type { Layout } from './layout.ts';
import { hasAllColumns, isBlank } from './row-writer.ts';
import { columnsWithPlus } from './signs.ts';
import { ColumnSurvey, checkCategories, checkSurveyWidth, type SurveyOptions } from './survey.ts';
import { unitNotes } from './units.ts';

interface Surveyed {
  readonly source: CellTable;
  readonly layout: Layout;
  readonly context: ReadContext;
  readonly problems: Problems;
}

/** The columns whose kind the spec states. */
interface StatedColumns {
  readonly categories?: readonly string[] | undefined;
  readonly words?: readonly string[] | undefined;
}

/**
 * The feature columns, and the layout with only these. Empty columns are left out, and so are those that add to `problems`.
 * @param options `hasSigns` applies to the columns that have `+`
 */
export async function inferColumns(
  table: Surveyed,
  { categories, words = [] }: StatedColumns,
  options: SurveyOptions,
): Promise<{ readonly layout: Layout; readonly columns: readonly SourceColumn[] }> {
  const { source, layout, context, problems } = table;
  const { features, names, width } = layout;
  checkSurveyWidth(features.length, source.name, context.limits.columns);
  const forced = new Set(
    categories?.map((name) => columnFor(name, 'data.categories', { file: source.name, names, width })),
  );
  const texts = new Set(words.map((name) => textColumn(name, table, forced)));
  const wordSurveys = new Map([...texts].map((at) => [at, new WordSurvey(at, texts.size, options)]));
  const withPlus = columnsWithPlus(layout.sample);
  const withoutSigns = { ...options, hasSigns: false };
  const surveys = features.map(
    (at) =>
      new ColumnSurvey(
        at,
        layout,
        forced.has(at),
        options.hasSigns === true && !withPlus.has(at) ? withoutSigns : options,
      ),
  );
  const used = surveys.map((survey, i) => wordSurveys.get(features[i] as number) ?? survey);
  await surveyRows(table, (record) => {
    for (const survey of used) survey.add(record);
    checkCategories(surveys, source.name, context.limits.columns);
  });
  const coded = options.isExtended === true ? features.filter((_, i) => surveys[i]?.hasTooManyTexts) : [];
  const codeSurveys = new Map(
    coded.map((at) => [at, new CodeSurvey(at, Math.floor(MAX_CODES / coded.length), options)]),
  );
  if (coded.length > 0) {
    await surveyRows(table, (record) => {
      for (const survey of codeSurveys.values()) survey.add(record);
    });
  }
  const columns: SourceColumn[] = [];
  const left: number[] = [];
  const empty: SafeText[] = [];
  const warnings: SafeText[] = [];
  for (const [i, survey] of surveys.entries()) {
    const at = features[i] as number;
    const codes = codeSurveys.get(at)?.finish();
    const ofWords = wordSurveys.get(at)?.finish(names?.[at] || undefined);
    const found = ofWords ?? (codes === undefined ? survey.finish() : survey.withCodes(codes));
    if (found === undefined) empty.push(nameOfColumn(layout, at));
    else if ('message' in found) problems.addOne(found);
    else {
      columns.push(found);
      left.push(at);
      const [units, more] = [unitNotes(nameOfColumn(layout, at), found), survey.notes(found)];
      warnings.push(...caseNotes(safe`Categories`, found.categories ?? []), ...(units.length > 0 ? units : more));
    }
  }
  const notes = [
    ...layout.notes,
    ...(empty.length === 0 ? [] : [safe`Empty columns are left out: ${listedInFull(empty)}.`]),
    ...warnings,
  ];
  return { layout: { ...layout, features: left, notes }, columns };
}

/** The index of a column of `data.words`. @throws DataError if it has another use */
function textColumn(name: string, { source, layout }: Surveyed, categories: ReadonlySet<number>): number {
  const at = columnFor(name, 'data.words', { ...layout, file: source.name });
  if (layout.features.includes(at) && !categories.has(at)) return at;
  const use = at === layout.labelAt ? 'the label' : categories.has(at) ? 'in data.categories' : 'left out';
  throw new DataError(
    'DataMalformed',
    safe`Column ${nameOfColumn(layout, at)} of ${source.name} is in data.words, but it is also ${use}. Give it one use.`,
  );
}

/** Faulty rows are skipped here. They are reported with all other problems when the rows are read. */
async function surveyRows({ source, layout }: Surveyed, add: (record: TableRecord) => void): Promise<void> {
  let faulty = 0;
  try {
    for await (const records of source.records()) {
      for (const record of records) {
        if (record.row <= layout.above || isBlank(record)) continue;
        if (hasAllColumns(record, layout)) add(record);
        else if (++faulty > MAX_OCCURRENCES) return;
      }
    }
  } catch (error) {
    if (!(error instanceof DataError && error.reason === 'DataMalformed')) throw error;
  }
}
