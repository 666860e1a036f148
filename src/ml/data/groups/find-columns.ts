/** Looks through a table for the column of its patients, or else of its times, and says how the table is read then. */
import type { FoundColumns } from '../../../api/index.ts';
import { defined } from '../../../lib/base/index.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { DataFile } from '../files/data-file.ts';
import { readFile } from '../read-file.ts';
import type { TableSpec } from '../table-spec.ts';
import type { CellTable } from '../text/cell-table.ts';
import { type CsvOptions, openedTable } from '../text/csv.ts';
import { isPlace } from '../text/text-columns.ts';
import { type IsIgnored, ignoring } from '../typed/typed-table.ts';
import { chooseGroup } from './choose-group.ts';
import { chooseTime } from './choose-time.ts';
import { isKey, senseOf } from './column-sense.ts';
import { surveyRows } from './survey-rows.ts';

/** A record of the split has room for these. */
const MAX_IGNORED = 4;
const MAX_NAME_LENGTH = 128;

export interface Findings extends FoundColumns {
  /** Whether rows of one group resemble each other, so that a random split flatters. Unknown for what was found earlier. */
  readonly isAlike?: boolean;
  /** A column along which the labels drift, but not clearly enough to hold out the newest rows. */
  readonly drift?: string;
}

/**
 * The same file and spec give the same columns. A file that cannot be read has none, since its reader says what is wrong.
 * @param earlier what was found in an earlier export, or in the Model's table. It stays while the file has its column
 */
export async function findColumns(
  file: DataFile,
  name: string,
  spec: TableSpec,
  context: ReadContext,
  earlier?: FoundColumns,
): Promise<Findings> {
  const column = earlier?.group ?? earlier?.time;
  if (earlier !== undefined && column !== undefined && isPlace(column)) return earlier;
  // Parquet and JSON can have columns that are left out because they cannot be read.
  const isUsed = ignoring([spec.label ?? spec.schema?.label ?? [], spec.text ?? [], column ?? []].flat());
  const isLeftOut = (spec.text ?? spec.schema) === undefined ? ignoring(spec.ignore) : () => true;
  const attempts: readonly IsIgnored[] = [() => false, (one) => isLeftOut(one) && !isUsed(one) && !isKey(senseOf(one))];
  for (const isIgnored of attempts) {
    try {
      const { found } = await readFile<{ readonly found?: Findings; readonly notes?: never }>(
        file,
        name,
        spec,
        context,
        {
          isIgnored,
          table: async (table, wanted) => ({ found: await findIn(table, { ...spec, ...wanted }, context, earlier) }),
          images: async () => ({}),
          arrays: async () => ({ found: {} }),
        },
      );
      if (found !== undefined || spec.text === undefined) return found ?? {};
    } catch (error) {
      if (!(error instanceof DataError)) throw error;
    }
  }
  return {};
}

async function findIn(
  table: CellTable,
  wanted: CsvOptions,
  context: ReadContext,
  earlier: FoundColumns | undefined,
): Promise<Findings> {
  const { schema, label = schema?.label } = wanted;
  const opened = openedTable(
    table,
    { ...wanted, label, splitWay: undefined, isDeclared: label !== undefined },
    context,
  );
  const has = ignoring(opened.layout.names);
  const isFeature = isStatedFeature(wanted);
  const stays = (name: string | undefined): boolean => name !== undefined && has(name) && !isFeature(name);
  if (earlier?.group !== undefined && has(earlier.group) && (stays(earlier.group) || earlier.ignored === undefined))
    return withIgnored({ group: earlier.group }, earlier.ignored?.filter(stays));
  if (earlier?.time !== undefined && has(earlier.time)) return { time: earlier.time };
  const survey = await surveyRows(opened);
  if (survey === undefined) return {};
  const others = survey.others.filter(({ name }) => name.length <= MAX_NAME_LENGTH);
  const groups = chooseGroup({ ...survey, others }, ({ name, at }) => isFeature(name) || isFeature(String(at + 1)));
  if (groups !== undefined) return { ...withIgnored({ group: groups.column }, groups.names), isAlike: groups.isAlike };
  const time = chooseTime({ ...survey, others });
  return defined(time?.isClear ? { time: time.column } : { drift: time?.column });
}

const withIgnored = (found: FoundColumns, names: readonly string[] = []): FoundColumns =>
  names.length === 0 ? found : { ...found, ignored: names.slice(0, MAX_IGNORED) };

/** Whether the user has said that a column is a feature. */
export const isStatedFeature = ({
  keep = [],
  categories = [],
  words = [],
  text = [],
}: Pick<CsvOptions, 'keep' | 'categories' | 'words' | 'text'>): IsIgnored =>
  ignoring([...keep, ...categories, ...words, ...text]);
