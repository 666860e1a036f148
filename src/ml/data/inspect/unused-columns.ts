/** Names the columns of a table that a Model does not learn from. */
import type { ReadContext } from '../dataset.ts';
import { listedInFull } from '../names.ts';
import type { CellTable } from '../text/cell-table.ts';
import { ID_NAME } from '../text/column-notes.ts';
import { escapeInvisible } from '../text/control-characters.ts';
import { type CsvOptions, openedTable } from '../text/csv.ts';
import { columnsIn, namesOf, type SampledColumn, SENTENCE_WORDS } from './column-roles.ts';

/**
 * For a table that is learned from its texts: names its other columns, unless the spec leaves them out.
 * @param steps what it takes to learn from them, besides naming the texts in `data.words`
 */
export function besideTextNotes(
  table: CellTable,
  wanted: CsvOptions,
  context: ReadContext,
  steps: readonly string[],
): readonly string[] {
  if (wanted.text === undefined) return [];
  const { layout } = openedTable(table, wanted, context);
  const columnAt = columnsIn(table, layout, layout.sample, wanted.missingValues);
  const label = layout.labelAt < 0 ? undefined : columnAt(layout.labelAt).name;
  // The names in data.text may be all that shows the header.
  const hasHeader = layout.names !== undefined && wanted.columnNames === undefined;
  const dialect = hasHeader ? { ...wanted.dialect, header: 'present' as const } : wanted.dialect;
  const { features } = openedTable(
    table,
    { ...wanted, text: undefined, schema: undefined, label, dialect },
    context,
  ).layout;
  const others = features.filter((at) => !layout.features.includes(at)).map(columnAt);
  if (others.length === 0) return [];
  const note = `The Model learns from the text alone. Not used: ${listedInFull(namesOf(others))}.`;
  const sentences = others.filter((one) => one.hasWords(SENTENCE_WORDS));
  // Formats with names skip the columns beside the texts, so that these look empty.
  const isUsable = (one: SampledColumn): boolean =>
    one.isEmpty ? table.hasNames && !ID_NAME.test(one.name) : !one.isFreeText && !one.isIdentifier;
  const usable = others.filter((one) => isUsable(one) && !sentences.includes(one));
  if (usable.length === 0) return [note];
  const texts = namesOf([...layout.features.map(columnAt), ...sentences]);
  const these = usable.length === others.length ? 'these columns' : listedInFull(namesOf(usable));
  const advice = new Intl.ListFormat('en').format([`set data.words to ${escapeInvisible(texts.join(','))}`, ...steps]);
  return [`${note} To learn from ${these} and the words of the text, ${advice}.`];
}

/** @param columns with the cells of all rows, since a sample can lack a rare value */
export function constantNotes(columns: readonly SampledColumn[]): readonly string[] {
  const constant = columns.filter(({ cells }) => cells[0] !== '' && cells.every((cell) => cell === cells[0]));
  if (constant.length === 0) return [];
  return [`Nothing can be learned from columns with the same value in all rows: ${listedInFull(namesOf(constant))}.`];
}
