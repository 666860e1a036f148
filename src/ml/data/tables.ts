import { tmpdir } from 'node:os';
import {
  hasOwnProbe,
  type ModelData,
  type OwnReading,
  type SplitWay,
  splitWayOf,
  type TaskName,
} from '../../api/index.ts';
import { readIdx } from './arrays/idx.ts';
import { readNpy, readNpz } from './arrays/npz.ts';
import type { Dataset, ReadContext } from './dataset.ts';
import { declaredFeatures } from './declared-features.ts';
import { declaredScaling, declaredSchema } from './declared-schema.ts';
import { DataError } from './errors.ts';
import { featuresIn, isExtended } from './features.ts';
import { readArchivedTable } from './files/archived-table.ts';
import { type ByteSource, diskSource, memorySource, watchedSource } from './files/byte-source.ts';
import type { DataBytes, DataFile } from './files/data-file.ts';
import { formatOf, isTable, type TableFormat, tableFormatOf } from './files/file-format.ts';
import { DEFAULT_DATA_LIMITS } from './files/limits.ts';
import { hasGivenFolders } from './images/given-folders.ts';
import type { ImageSource } from './images/image-files.ts';
import { readImages } from './images/images.ts';
import { readOwnCells } from './own/read-own-cells.ts';
import { givenPartsIn, noGivenSets } from './parts/given-parts.ts';
import { joinParts } from './parts/join-parts.ts';
import { type TableParts, tablePartsIn } from './parts/table-parts.ts';
import type { TableSchema, TimeUnits } from './schema.ts';
import { BUILTIN_DATASETS } from './sources/builtin.ts';
import { fileNameOf } from './sources/sources.ts';
import type { InputScaling } from './split.ts';
import type { CellTable } from './text/cell-table.ts';
import { type CsvOptions, readCells } from './text/csv.ts';
import { readSeparateLabels } from './text/separate-labels.ts';
import { allBut } from './text/text-columns.ts';
import { openTable } from './typed/open-table.ts';
import { type IsIgnored, ignoring } from './typed/typed-table.ts';

/**
 * The tables of a model: the shared one and, for partition `own`, the validator's own to train on. With `data.probe: own`, the
 * validator's own table takes the place of the shared one.
 */
export interface Tables {
  readonly shared: Dataset;
  readonly own?: Dataset;
  /** Divisor of features; undefined: they are standardised. */
  readonly scale: number | undefined;
  /** From `data.schema.columns`. It replaces `scale`. */
  readonly scaling?: InputScaling;
}

/** How the data of a model are read and split. `source` is absent for a file that is given directly, such as a user's. */
export type DataSpec = Omit<ModelData, 'source'> & Partial<Pick<ModelData, 'source'>>;

/** Maximum value of a byte, the default divisor for bytes. */
const BYTE_SCALE = 255;

/** The data files of a learner. */
export interface DataInit {
  readonly model: { readonly spec: { readonly data: DataSpec; readonly task?: TaskName | undefined } };
  readonly data: DataFile;
  /** Name of `data`, for messages. Default: the file of the spec's source. */
  readonly dataName?: string | undefined;
  readonly ownData?: DataFile | undefined;
  readonly ownReading?: OwnReading | undefined;
  /** Columns and classes of the model's table, if the data are a different table. */
  readonly schema?: TableSchema | undefined;
}

/** How messages call the validator's own data. */
export const OWN_DATA = "the validator's own data";

export const noOwnData = (): DataError =>
  new DataError(
    'DataUnreachable',
    'data.partition is own, but this validator has no data of its own. Send it a file with murmur own-data, set ' +
      'data.claimName or data.configMap in the ValidatorNode, or set data.partition of the Model to iid.',
  );

/**
 * Reads the data files of a learner into tables.
 * @throws DataError that names the row and the fix
 */
export async function prepareData(init: DataInit, context: ReadContext): Promise<Tables> {
  const { data, task } = init.model.spec;
  const facts = data.source?.builtin === undefined ? undefined : BUILTIN_DATASETS[data.source.builtin];
  const spec = tableSpecOf({ ...data, missing: data.missing ?? facts?.missing }, task, init.schema);
  const first = hasOwnProbe(data) ? asOwn(spec, init.ownReading) : spec;
  const shared = await readTable(init.data, init.dataName ?? fileNameOf(data.source), first, context);
  try {
    if (data.columnEncoding === 'extended' && shared.schema?.columns.some(isExtended) !== true) {
      throw new DataError(
        'DataMalformed',
        'data.columnEncoding is for tables, but the data are images or arrays. Remove it.',
      );
    }
    const defaultScale = shared.scale ?? (shared.kind === 'uint8' ? BYTE_SCALE : Number.NaN);
    const scale = Number(data.scale ?? facts?.scale ?? defaultScale);
    const columns = data.schema?.columns;
    if (data.schema !== undefined && columns === undefined && Number.isNaN(scale)) {
      throw new DataError(
        'DataMalformed',
        'The features are not bytes, and data.schema does not say how to scale them. Set data.scale, or data.schema.columns.',
      );
    }
    const tables = {
      shared,
      scale: Number.isNaN(scale) ? undefined : scale,
      ...(columns && { scaling: declaredScaling(declaredFeatures(data)) }),
    };
    if (data.partition !== 'own' || hasOwnProbe(data)) return tables;
    if (init.ownData === undefined) throw noOwnData();
    const own = await readTable(
      init.ownData,
      OWN_DATA,
      ownSpec({ ...spec, classes: shared.classes, timeUnits: shared.timeUnits }, shared.schema, init.ownReading),
      context,
    );
    if (own.columns !== shared.columns) {
      own.close();
      throw new DataError(
        'DataShapeMismatch',
        `The validator's own data have ${own.columns} feature columns, but the model's data have ${shared.columns}. Use the same columns.`,
      );
    }
    return { ...tables, own };
  } catch (error) {
    shared.close();
    throw error;
  }
}

/**
 * How the files of a model are read.
 * @param inferred columns and classes of the model's table, if the file is a different one. `data.schema` comes first
 * @throws DataError if `data.schema` contradicts itself
 */
export function tableSpecOf(data: DataSpec, task: TaskName | undefined, inferred?: TableSchema): TableSpec {
  const splitWay = splitWayOf(data.split);
  if (data.schema === undefined) return { ...data, task, splitWay, schema: inferred };
  return {
    ...data,
    task,
    splitWay,
    schema: declaredSchema(data.schema, data),
    classes: data.schema.classes?.length,
    isDeclared: true,
  };
}

/** A table with the schema that the spec declares, and not with names as its file spells them. */
export const asDeclared = <T extends Pick<Dataset, 'schema'>>(table: T, { isDeclared, schema }: TableSpec): T => {
  const image = table.schema?.image;
  return isDeclared === true && schema !== undefined
    ? { ...table, schema: { ...schema, ...(image && { image }) } }
    : table;
};

/** A spec with what an owner says about its own file. The schema stays, since versions describe it and voters compare that. */
export function asOwn<S extends Pick<TableSpec, 'label' | 'dialect'>>(spec: S, own: OwnReading = {}): S {
  return { ...spec, own, label: own.label ?? spec.label, dialect: { ...spec.dialect, ...own.dialect } };
}

/** How the validator's own table is read: its columns and classes are matched with those of the shared table. */
export function ownSpec(shared: TableSpec, schema: TableSchema | undefined, own?: OwnReading): TableSpec {
  // It has no held-out rows. Its groups are needed, so that those which the shared table holds out are not trained on.
  const spec = { ...shared, splitWay: shared.splitWay?.kind === 'group' ? shared.splitWay : undefined };
  if (schema === undefined) return asOwn(spec, own);
  const { label, ...rest } = spec;
  // `label` may be a position, which is valid for the shared table only.
  return asOwn<TableSpec>({ ...(schema.label === undefined ? spec : rest), schema }, own);
}

/** How to read a file. */
export interface TableSpec
  extends Pick<ModelData, 'format'>,
    Partial<
      Pick<
        ModelData,
        | 'shape'
        | 'label'
        | 'labels'
        | 'text'
        | 'ignore'
        | 'categories'
        | 'missing'
        | 'missingValues'
        | 'dialect'
        | 'columnEncoding'
      >
    > {
  /** Default: classification. */
  readonly task?: TaskName | undefined;
  /** Number of classes; by default, it is inferred from the labels. */
  readonly classes?: number | undefined;
  /** Columns and classes, if another table defines them. */
  readonly schema?: TableSchema | undefined;
  /** Those of the table that defines `schema`. */
  readonly timeUnits?: TimeUnits | undefined;
  /** Whether `schema` is that of `data.schema`. Then other columns are left out. */
  readonly isDeclared?: boolean | undefined;
  /** How rows are held out; absent: by their content. */
  readonly splitWay?: SplitWay | undefined;
  /** Present for a validator's own file. */
  readonly own?: OwnReading | undefined;
}

const DEFAULT_CONTEXT: ReadContext = { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() };

/**
 * Reads one file of any supported format into a table.
 * @param name name of the file, for messages
 * @throws DataError that names the row and the fix
 */
export async function readTable(
  file: DataFile,
  name: string,
  spec: TableSpec,
  context: ReadContext = DEFAULT_CONTEXT,
): Promise<Dataset> {
  const { columns = [], label = 'last' } = spec.schema ?? {};
  const isListed = spec.isDeclared === true && columns.length > 0;
  const table = await readFile(file, name, spec, context, {
    isIgnored: isListed
      ? allBut([...columns.flatMap((column) => column.name ?? []), spec.own?.label ?? label])
      : undefined,
    table: (table, wanted) => (spec.own ? readOwnCells : readCells)(table, { ...wanted, text: undefined }, context),
    images: (source, labels) => readImages(source, labels, spec, context),
    arrays: (read) => read(),
  });
  if (!isListed || table.columns === featuresIn(columns)) return asDeclared(table, spec);
  table.close();
  throw new DataError(
    'DataShapeMismatch',
    `The records of ${name} have ${table.columns} numbers, but data.schema.columns describes ${featuresIn(columns)}. Use a table with these columns.`,
  );
}

/** What is made of each kind of file. */
export interface FileReaders<T> {
  /** Columns of a table that need not be readable. Default: those of `data.ignore`. */
  readonly isIgnored?: IsIgnored | undefined;
  table(table: CellTable, wanted: CsvOptions): Promise<T>;
  images(source: ImageSource, labels: ByteSource | undefined): Promise<T>;
  arrays(read: () => Promise<Dataset>): Promise<T>;
}

/** Detects the format of a file, and passes it to the reader for its kind. @throws DataError */
export async function readFile<T extends Pick<Dataset, 'notes'>>(
  file: DataFile,
  name: string,
  spec: TableSpec,
  context: ReadContext,
  readers: FileReaders<T>,
): Promise<T> {
  const { records, labels } = 'records' in file ? file : { records: file, labels: undefined };
  const labelFile = labels === undefined || 'folder' in labels ? undefined : labelsSource(labels, spec);
  const isUnused = readers.isIgnored ?? ignoring(spec.ignore);
  const isSplitColumn = ignoring([spec.splitWay?.column ?? []].flat());
  const isIgnored = (column: string): boolean => isUnused(column) && !isSplitColumn(column);
  const options = { format: spec.format, dialect: spec.dialect, isIgnored };
  const readParts = async (parts: TableParts): Promise<T> =>
    readers.table(await joinParts(parts, options), await tableSpec(spec, labelFile, context));
  if (spec.splitWay?.kind === 'given') {
    const parts = await givenPartsOf(records, name, spec, context);
    if (parts !== undefined) return readParts(parts);
    const images = await givenImagesOf(file, name, spec, context);
    if (images === undefined) throw noGivenSets(name);
    return readers.images(images, labelFile);
  }
  if ('folder' in records) {
    const mayBeTable = spec.format === 'auto' || isTable(spec.format);
    const parts =
      mayBeTable && (await tablePartsIn({ ...records, name }, { mayBeImages: spec.format === 'auto' }, context));
    if (parts) return readParts(parts);
    if (spec.format !== 'auto' && spec.format !== 'images') {
      throw new DataError(
        'DataFormatUnknown',
        `${name} is a folder, but data.format is ${spec.format}. Give the path of a file in it.`,
      );
    }
    return readers.images({ folder: records.folder, name }, labelFile);
  }
  const source = watchedSource(sourceOf(records, name), context.onProgress);
  const format = await formatOf(source, spec.format, context);
  const read = async (table: ByteSource, as: TableFormat, wanted: CsvOptions): Promise<T> =>
    readers.table(await openTable(table, as, options, context), wanted);
  switch (format) {
    case 'csv':
    case 'parquet':
    case 'jsonl':
    case 'xlsx':
      return read(source, format, await tableSpec(spec, labelFile, context));
    case 'archivedTable': {
      const parts = await tablePartsIn(source, {}, context);
      if (parts !== undefined) return readParts(parts);
      const own = await tableSpec(spec, labelFile, context);
      return readArchivedTable(source, context, async (table, companions) =>
        read(table, await tableFormatOf(table, context, spec.format), { ...companions, ...own }),
      );
    }
    case 'npy':
      return readers.arrays(() => readNpy(source, spec, context));
    case 'npz':
      return readers.arrays(() => readNpz(source, spec, context));
    case 'images':
      return readers.images(source, labelFile);
    case 'idx':
      if (labelFile === undefined) {
        throw new DataError(
          'DataMalformed',
          `${name} is an IDX file, which has no labels. Set data.labels.file to the file with the labels.`,
        );
      }
      return readers.arrays(() => readIdx(source, labelFile, spec, context));
  }
}

/** Whether a file comes with tables or folders of images for `data.split.given`. @throws DataError */
export async function hasGivenSets(
  file: DataFile,
  name: string,
  spec: TableSpec,
  context: ReadContext,
): Promise<boolean> {
  const parts = 'records' in file ? undefined : await givenPartsOf(file, name, spec, context);
  return (parts ?? (await givenImagesOf(file, name, spec, context))) !== undefined;
}

/** Undefined unless the file has images in folders such as train and test. @throws DataError */
async function givenImagesOf(
  file: DataFile,
  name: string,
  { format }: TableSpec,
  context: ReadContext,
): Promise<ImageSource | undefined> {
  if (format !== 'auto' && format !== 'images') return undefined;
  const records = 'records' in file ? file.records : file;
  const source =
    'folder' in records ? { folder: records.folder, name } : watchedSource(sourceOf(records, name), context.onProgress);
  return (await hasGivenFolders(source, 'records' in file, context)) ? source : undefined;
}

/** The tables for training, validation and testing; undefined unless the file is a folder or an archive with such. @throws DataError */
async function givenPartsOf(
  file: DataBytes,
  name: string,
  { format }: Pick<TableSpec, 'format'>,
  context: ReadContext,
): Promise<TableParts | undefined> {
  if (format === 'images') return undefined;
  if ('folder' in file) return givenPartsIn({ ...file, name }, format === 'auto', context);
  const source = watchedSource(sourceOf(file, name), context.onProgress);
  return (await formatOf(source, format, context)) === 'archivedTable'
    ? givenPartsIn(source, false, context)
    : undefined;
}

/** The spec for a table, with the labels if they are in a separate file. */
async function tableSpec(spec: TableSpec, labels: ByteSource | undefined, context: ReadContext): Promise<CsvOptions> {
  if (labels === undefined) return spec;
  return { ...spec, beside: await readSeparateLabels(labels, context, spec) };
}

const labelsSource = (labels: Exclude<DataBytes, { readonly folder: string }>, spec: TableSpec): ByteSource =>
  sourceOf(labels, spec.labels?.file ?? 'the labels');

export function sourceOf(bytes: Exclude<DataBytes, { readonly folder: string }>, name: string): ByteSource {
  return bytes instanceof Uint8Array ? memorySource(name, bytes) : diskSource(name, bytes.descriptor, bytes.size);
}
