/** Labels that are not in the records themselves: in the folders of images, in another array, or in another file. */
import { labelsName, recordsName } from '../arrays/array-names.ts';
import { arrayIn as idxArray } from '../arrays/idx.ts';
import { namesIn, npyArray, arrayIn as npzArray } from '../arrays/npz.ts';
import { checkRows } from '../arrays/read-labels.ts';
import type { OpenArray } from '../arrays/read-records.ts';
import { eachRow } from '../arrays/record-array.ts';
import { DataError } from '../errors.ts';
import type { ByteSource } from '../files/byte-source.ts';
import type { DataBytes } from '../files/data-file.ts';
import { formatOf } from '../files/file-format.ts';
import { withEmbeddedImages } from '../images/embedded-images.ts';
import { folderOf, imageLayout, SPLITS } from '../images/image-layout.ts';
import { sourceOf } from '../read-file.ts';
import { fromData, notData, safe } from '../safe-text.ts';
import type { CsvOptions } from '../text/csv.ts';
import { readSeparateLabels } from '../text/separate-labels.ts';
import { namesClassesBy } from '../typed/class-labels.ts';
import { shownName } from '../typed/typed-table.ts';
import type { LabelCell, UnlabelledOptions, UnlabelledRecord } from './model-inputs.ts';
import { testTables, USER_CONTEXT } from './unlabelled-records.ts';

export interface NamedBytes {
  readonly name: string;
  readonly bytes: DataBytes;
}

export interface BesideOptions
  extends Pick<CsvOptions, 'task' | 'classes' | 'schema' | 'label' | 'ignore' | 'dialect'>,
    Pick<UnlabelledOptions, 'onNote'> {
  /** The column or array of labels, if the user has named it. It replaces `label`. */
  readonly column?: string | undefined;
  /** A file with the labels. */
  readonly labels?: NamedBytes | undefined;
}

export interface LabelsBeside {
  /** @param index of the record, from 0 on */
  of(record: Pick<UnlabelledRecord, 'file'>, index: number): LabelCell;
  /** Present if the labels belong to the records by their order. Then there must be as many of both. */
  readonly list?: { readonly name: string; readonly count: number };
}

/** @throws DataError if the file has no labels */
export async function labelsBeside(
  file: NamedBytes,
  areImages: boolean,
  options: BesideOptions,
): Promise<LabelsBeside> {
  const labels = options.labels && fileOf(options.labels);
  if (areImages) return imageLabels(file, labels, options);
  if (labels !== undefined && options.column !== undefined)
    throw new DataError(
      'DataMalformed',
      safe`The labels are in ${labels.name}, so --label has no effect. Leave it out.`,
    );
  if (labels !== undefined) return labelsInFile(labels, options);
  const source = fileOf(file);
  const names = (await formatOf(source, 'auto', USER_CONTEXT)) === 'npz' ? await namesIn(source, USER_CONTEXT) : [];
  if (names.length < 2)
    throw new DataError('DataMalformed', safe`${fromData(file.name)} has no labels. Give them with --labels.`);
  const array = options.column ?? labelsName(names, recordsName(names, source.name), options.label);
  if (array === undefined) {
    const message = safe`${fromData(file.name)} has no array with a usual name for labels, such as y. Name it with --label.`;
    throw new DataError('DataMalformed', message);
  }
  options.onNote(`The labels are in array ${shownName(array)}.`);
  return labelsInArray(npzArray(source, array, USER_CONTEXT));
}

function fileOf({ name, bytes }: NamedBytes): ByteSource {
  if ('folder' in bytes)
    throw new DataError('DataMalformed', safe`${fromData(name)} is a folder. Give --labels a file with the labels.`);
  return sourceOf(bytes, notData(name));
}

async function labelsInFile(source: ByteSource, options: BesideOptions): Promise<LabelsBeside> {
  const format = await formatOf(source, 'auto', USER_CONTEXT);
  if (format === 'npy') return labelsInArray(npyArray(source, USER_CONTEXT));
  if (format === 'idx') return labelsInArray(idxArray(source, USER_CONTEXT));
  if (format !== 'csv') {
    const message = safe`${source.name} cannot be read as labels. Give --labels a text with a label on each line, or an npy or idx array.`;
    throw new DataError('DataFormatUnknown', message);
  }
  const { at, count } = await readSeparateLabels(source, USER_CONTEXT, options);
  const decimal = options.dialect?.decimal ?? 'point';
  return { of: (_, index) => ({ text: at(index), decimal }), list: { name: source.name, count } };
}

const labelsInArray = (open: OpenArray): Promise<LabelsBeside> =>
  open(async (array) => {
    const { shape, name, element } = array;
    if (shape.length === 0 || shape.slice(1).some((side) => side !== 1)) {
      throw new DataError(
        'DataShapeMismatch',
        safe`${name} has shape (${notData(shape.join(', '))}), but labels must be one number or name for each record. If they are one-hot, save numpy.argmax(labels, axis=1).`,
      );
    }
    checkRows(shape[0] ?? 0, name, USER_CONTEXT);
    const texts: string[] = [];
    await eachRow(array, USER_CONTEXT, (view, at) => void texts.push(String(element.get(view, at)).trim()));
    return { of: (_, index) => ({ text: texts[index] ?? '', decimal: 'point' }), list: { name, count: texts.length } };
  });

/** As in training, they are in a table among the images, or else the names of their folders. */
async function imageLabels(
  { name, bytes }: NamedBytes,
  labels: ByteSource | undefined,
  options: BesideOptions,
): Promise<LabelsBeside> {
  const source = 'folder' in bytes ? { folder: bytes.folder, name: notData(name) } : sourceOf(bytes, notData(name));
  const wanted = { ...options, label: options.column ?? options.label, missing: 'drop' } as const;
  const reading = { choose: testTables, namesClasses: namesClassesBy(options) };
  const embedded = labels === undefined ? await withEmbeddedImages(source, reading, USER_CONTEXT) : undefined;
  const { table } = await imageLayout(embedded ?? source, labels, wanted, USER_CONTEXT);
  for (const note of table?.labels.notes ?? []) options.onNote(note);
  const textOf = (path: string): string => {
    if (table === undefined) {
      const folder = folderOf(path)?.name ?? '';
      return SPLITS.test(folder) && !options.schema?.classes?.includes(folder) ? '' : folder;
    }
    const { relabelled, names, unit = '' } = table.labels;
    const read = table.byPath.get(path);
    if (read === undefined) return '';
    const label = relabelled?.[read] ?? read;
    return names?.[label] ?? `${label}${unit}`;
  };
  return { of: ({ file = '' }) => ({ text: textOf(file), decimal: 'point' }) };
}
