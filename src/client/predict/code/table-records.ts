/** Converts the rows of a table to instances for a Model's own code. A first pass finds the columns of numbers. */
import {
  type DataBytes,
  type KeptCells,
  KnownLabels,
  type UnlabelledOptions,
  unlabelledExamples,
} from '../../../ml/data/index.ts';
import { usageError } from '../../errors.ts';
import { printable } from '../../pod/exchange.ts';
import type { CodeValue, InputRecord } from '../instances.ts';

export interface TableOptions extends Pick<UnlabelledOptions, 'sheet' | 'keep' | 'onNote'> {
  readonly decimal?: KeptCells['decimal'] | undefined;
}

interface TableFile {
  readonly bytes: DataBytes;
  readonly name: string;
  /** Its start, as text. */
  readonly head: string;
}

interface Column {
  readonly name: string;
  readonly at: number;
  /** Reads numbers as training reads quantities. */
  readonly numbers: KnownLabels;
  hasNumber: boolean;
  /** Whether a cell is not empty. */
  isFilled: boolean;
  /** The first row with a cell that is neither a number nor missing. */
  textRow?: number;
}

/** A first line of one word is the header of the only column. Below it, blanks and commas belong to the texts. */
const ONLY_NAME = /^\uFEFF?"?(?!(?:na|nan|null)\b)([\p{L}_][\p{L}\p{N}_-]{0,99})"?\r?\n/iu;
/** The reader expands a list into the columns `x[0]`, `x[1]` and so on. */
const LIST_ITEM = /\[\d{1,9}\]$/;

/** With a header, a row is an object by column name, and without one a list of numbers. @throws DataError, CommandError */
export async function* tableRecords(file: TableFile, options: TableOptions): AsyncGenerator<InputRecord> {
  const { keep } = options;
  const quiet = { ...options, onNote: () => undefined };
  let keptNames: readonly string[] = [];
  for await (const { names } of keep === undefined ? [] : rowsOf(file, quiet, keep)) {
    keptNames = names;
    break;
  }
  const columns = await surveyed(file, quiet);
  const hasHeader = columns.some(({ name, at }) => name !== `column_${at + 1}`);
  const keptPlaces = keptNames.map((kept) => columns.findIndex(({ name }) => name === kept));
  const sent = keep?.columns === 'all' ? columns : columns.filter(({ at }) => !keptPlaces.includes(at));
  if (columns.length > 0 && sent.length === 0)
    throw usageError(
      `--keep names all columns of ${file.name}, so none is left for the model.`,
      'To copy them and send them too, use --keep-all.',
    );
  const text = hasHeader ? undefined : sent.find(({ textRow }) => textRow !== undefined);
  if (text !== undefined)
    throw usageError(
      printable(
        `Row ${text.textRow} of ${file.name} has text in column ${text.at + 1}, but a table without a header must have only numbers.`,
      ),
      `Correct the row, add a header, or add --keep ${text.at + 1}.`,
    );
  const inputs = [...Map.groupBy(sent, ({ name }) => name.replace(LIST_ITEM, '[]'))];
  for await (const { row, cells, decimal } of rowsOf(file, options)) {
    const cellIn = ({ at, numbers, hasNumber, isFilled, textRow }: Column): CodeValue => {
      const text = cells[at] ?? '';
      // Without any number, words such as "none" are texts.
      if (hasHeader && (textRow !== undefined || (isFilled && !hasNumber))) return text;
      const value = numbers.read({ text, decimal });
      return typeof value === 'number' ? value : null;
    };
    const entryOf = ([name, group]: (typeof inputs)[number]): readonly [string, CodeValue] => {
      const values = group.map(cellIn);
      return name.endsWith('[]') ? [name.slice(0, -2), values] : [name, values[0] ?? null];
    };
    yield {
      row,
      instance: hasHeader ? Object.fromEntries(inputs.map(entryOf)) : sent.map(cellIn),
      ...(keep && { kept: { names: keptNames, cells: keptPlaces.map((at) => cells[at] ?? ''), decimal } }),
    };
  }
}

async function surveyed(file: TableFile, options: TableOptions): Promise<readonly Column[]> {
  let columns: readonly Column[] | undefined;
  for await (const { row, names, cells, decimal } of rowsOf(file, options)) {
    columns ??= names.map((name, at) => {
      return { name, at, numbers: new KnownLabels({ task: 'regression' }), hasNumber: false, isFilled: false };
    });
    for (const column of columns) {
      const text = cells[column.at] ?? '';
      if (text === '' || column.textRow !== undefined) continue;
      const value = column.numbers.read({ text, decimal });
      column.isFilled = true;
      column.hasNumber ||= typeof value === 'number';
      if (value === 'unknown') column.textRow = row;
    }
  }
  return columns ?? [];
}

/** The cells of each row. The reader of texts gives them as kept cells, and needs no schema for that. */
async function* rowsOf(
  { bytes, name, head }: TableFile,
  { sheet, decimal, onNote }: TableOptions,
  keep: TableOptions['keep'] = { columns: 'all', flag: '--keep-all' },
): AsyncGenerator<KeptCells & { readonly row: number }> {
  const examples = unlabelledExamples(bytes, name, {
    text: ONLY_NAME.exec(head)?.slice(1) ?? [],
    missing: 'fill',
    keep,
    sheet,
    dialect: { decimal },
    // If no column of texts is asked for, it notes that a column without a name is empty.
    onNote: (note) => (note.startsWith('Column  ') ? undefined : onNote(note)),
  });
  for await (const { row, kept } of examples) if (kept !== undefined) yield { row, ...kept };
}
