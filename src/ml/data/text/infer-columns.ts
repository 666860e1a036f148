/** Infers the columns of a table in a pass over all of its rows. */

import { CodeSurvey, MAX_CODES } from '../codes/code-survey.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { listedInFull } from '../names.ts';
import { MAX_OCCURRENCES, type Problems } from '../problems.ts';
import type { SourceColumn } from '../schema.ts';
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

/**
 * The feature columns, and the layout with only these. Empty columns are left out, and so are those that add to `problems`.
 * @param categories the columns that the spec says have categories
 * @param options `hasSigns` applies to the columns that have `+`
 */
export async function inferColumns(
  table: Surveyed,
  categories: readonly string[] | undefined,
  options: SurveyOptions,
): Promise<{ readonly layout: Layout; readonly columns: readonly SourceColumn[] }> {
  const { source, layout, context, problems } = table;
  const { features, names, width } = layout;
  checkSurveyWidth(features.length, source.name, context.limits.columns);
  const forced = new Set(
    categories?.map((name) => columnFor(name, 'data.categories', { file: source.name, names, width })),
  );
  const withPlus = columnsWithPlus(layout.sample);
  const withoutSigns = { ...options, hasSigns: false };
  const surveys = features.map(
    (at) =>
      new ColumnSurvey(
        at,
        names?.[at] || undefined,
        forced.has(at),
        options.hasSigns === true && !withPlus.has(at) ? withoutSigns : options,
      ),
  );
  await surveyRows(table, (record) => {
    for (const survey of surveys) survey.add(record);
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
  const empty: string[] = [];
  const warnings: string[] = [];
  for (const [i, survey] of surveys.entries()) {
    const at = features[i] as number;
    const codes = codeSurveys.get(at)?.finish();
    const found = codes === undefined ? survey.finish() : survey.withCodes(codes);
    if (found === undefined) empty.push(nameOfColumn(names, at));
    else if ('message' in found) problems.addOne(found);
    else {
      columns.push(found);
      left.push(at);
      const [units, more] = [unitNotes(found), survey.notes(found)];
      warnings.push(...caseNotes('Categories', found.categories ?? []), ...(units.length > 0 ? units : more));
    }
  }
  const notes = [
    ...layout.notes,
    ...(empty.length === 0 ? [] : [`Empty columns are left out: ${listedInFull(empty)}.`]),
    ...warnings,
  ];
  return { layout: { ...layout, features: left, notes }, columns };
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
