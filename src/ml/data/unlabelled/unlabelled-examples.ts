/** Reads the texts or images of a file to predict, for a pretrained model. */
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { DataBytes } from '../files/data-file.ts';
import { DEFAULT_DATA_LIMITS } from '../files/limits.ts';
import { ImageDecoder } from '../images/image-decoder.ts';
import { fromData, notData, safe } from '../safe-text.ts';
import type { CellTable } from '../text/cell-table.ts';
import type { TableRecord } from '../text/cells.ts';
import { columnFor, distinctNames, indexOfColumn, nameOfColumn } from '../text/column-names.ts';
import type { CsvOptions } from '../text/csv.ts';
import { usualWidth } from '../text/dialect.ts';
import { withoutRepeatedHeader } from '../text/repeated-header.ts';
import { totalNotes } from '../text/row-problems.ts';
import { allBut, joinedText } from '../text/text-columns.ts';
import { GuessedCells } from './guessed-cells.ts';
import { alsoReading, keptInTable } from './kept-cells.ts';
import { alsoReadingLabels, labelPlace } from './label-place.ts';
import { withMappedInputs } from './mapped-inputs.ts';
import type { UnlabelledOptions, UnlabelledRecord } from './model-inputs.ts';
import { headerOf } from './table-records.ts';
import { eachImage } from './unlabelled-images.ts';
import { readUnlabelled, USER_CONTEXT } from './unlabelled-records.ts';

export interface UnlabelledExampleOptions
  extends Pick<
      UnlabelledOptions,
      'dialect' | 'missing' | 'sheet' | 'keep' | 'labelled' | 'label' | 'ignore' | 'onNote' | 'classLabels' | 'mapping'
    >,
    Pick<CsvOptions, 'missingValues'> {
  /** The columns with text, as in the description of the model. Absent: the file must have images. */
  readonly text?: readonly string[] | undefined;
}

export interface UnlabelledExample extends Pick<UnlabelledRecord, 'kept' | 'label'> {
  /** The number by which the user finds it in the file. */
  readonly row: number;
  /** For an image: its path. */
  readonly file?: string;
  /** The text, or the bytes of a PNG, JPEG or WebP file. Absent if the image is unreadable, or the row has no text. */
  readonly input: string | Uint8Array | undefined;
}

/**
 * The texts of a table, or the images of a folder, an archive or a single file, in their order.
 * @throws DataError that names the row and the fix
 */
export function unlabelledExamples(
  file: DataBytes,
  name: string,
  options: UnlabelledExampleOptions,
  context: ReadContext = USER_CONTEXT,
): AsyncGenerator<UnlabelledExample> {
  const { text } = options;
  const refuse = (): never => {
    throw new DataError(
      'DataShapeMismatch',
      text === undefined
        ? safe`The model takes images. Use PNG, JPEG or WebP files instead of ${fromData(name)}.`
        : safe`The model takes texts. Use a table with the columns ${notData(text.join(', '))} instead of ${fromData(name)}.`,
    );
  };
  return readUnlabelled<UnlabelledExample>(file, notData(name), options, context, {
    takesImages: text === undefined,
    isIgnored: text && alsoReading(options.keep?.columns ?? [], alsoReadingLabels(options, allBut(text))),
    async *table(table, reopen) {
      if (text === undefined) return refuse();
      // In a table of one column, blanks and commas belong to the texts.
      const isOneColumn = !table.hasNames && indexOfColumn([table.head[0]?.cells.join(' ') ?? ''], text.join()) === 0;
      yield* textsIn(withMappedInputs(isOneColumn ? await reopen('tab') : table, options), text, options);
    },
    async *images(images, source) {
      if (text !== undefined) return refuse();
      // A validator decodes these files, so its limits apply.
      const decoder = new ImageDecoder(source, { ...context, limits: DEFAULT_DATA_LIMITS });
      for await (const { image, ...place } of eachImage(images, source, options, (entry) => decoder.check(entry)))
        yield { ...place, input: image?.bytes };
    },
    array: refuse,
  });
}

async function* textsIn(
  table: CellTable,
  text: readonly string[],
  options: UnlabelledExampleOptions,
): AsyncGenerator<UnlabelledExample> {
  const { dialect, missing, missingValues, keep, onNote } = options;
  const { name: file } = table;
  const header = headerOf(table, text, dialect?.header);
  const width = header.names?.length ?? usualWidth(header.below);
  const names = header.names && distinctNames(header.names);
  const places = text.map((column) => columnFor(column, 'data.text', { file, names, width }));
  const kept = keptInTable(keep, table, { file, names, width });
  const labelAt = labelPlace({ file, names, width, below: header.below, inputs: places }, options);
  const column = places.map((at) => nameOfColumn({ names }, at)).join(' + ');
  const source = { kind: 'text' } as const;
  const guessed = new GuessedCells();
  let rows = 0;
  let last: TableRecord | undefined;
  for (const note of header.notes) onNote(note);
  for await (const records of withoutRepeatedHeader(table, header).records()) {
    for (const record of records) {
      const { cells, row } = record;
      if (row <= Math.max(header.above, table.above) || (!table.hasNames && cells.every((cell) => cell === '')))
        continue;
      const wrong = (what: string) =>
        new DataError('DataMalformed', safe`Row ${row} of ${file} ${fromData(what)}. Fix or remove the row.`);
      if (cells.length < width - 1 || cells.slice(width).some(Boolean))
        throw wrong(`has ${cells.length} columns, but the table has ${width}`);
      const input = joinedText(record, places, missingValues);
      if (input === '') {
        if (missing !== 'fill' && missing !== 'drop') throw wrong('has no text');
        guessed.add({
          kind: 'missing',
          column,
          cell: cells[places[0] ?? 0] ?? '',
          row,
          source,
          isDropped: true,
        });
      }
      rows++;
      last = record;
      const label = labelAt !== undefined && { label: { text: cells[labelAt] ?? '', decimal: table.dialect.decimal } };
      yield {
        row,
        input: input === '' ? undefined : input,
        ...kept.of(record.stored ?? cells),
        ...label,
      };
    }
  }
  for (const note of table.notes) onNote(note.replace('set data.dialect.sheet', 'add --sheet'));
  for (const note of [...guessed.notes(rows), ...totalNotes(last)]) onNote(note);
}
