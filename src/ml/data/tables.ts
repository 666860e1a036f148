/** Reads data files into tables of numbers. */
import { tmpdir } from 'node:os';
import { hasOwnProbe, type Learning, type OwnReading, type TaskName } from '../../api/index.ts';
import type { Dataset, ReadContext } from './dataset.ts';
import { declaredFeatures } from './declared-features.ts';
import { declaredScaling } from './declared-schema.ts';
import { DataError } from './errors.ts';
import { featuresIn, isExtended } from './features.ts';
import type { DataFile } from './files/data-file.ts';
import { DEFAULT_DATA_LIMITS } from './files/limits.ts';
import { type FoundReading, searchRulesOf, withFound } from './groups/with-found.ts';
import { readImages } from './images/images.ts';
import { refuseEmptyColumns, refuseLeaks } from './inspect/unfit-columns.ts';
import { withEnoughRows } from './own/min-rows.ts';
import { readOwnCells } from './own/read-own-cells.ts';
import { readFile } from './read-file.ts';
import { concat, notData, safe } from './safe-text.ts';
import type { TableSchema } from './schema.ts';
import { BUILTIN_DATASETS } from './sources/builtin.ts';
import { fileNameOf } from './sources/sources.ts';
import type { InputScaling } from './split.ts';
import type { SplitBasis } from './stable-split.ts';
import { asDeclared, asOwn, type DataSpec, ownSpec, type TableSpec, tableSpecOf } from './table-spec.ts';
import { readCells } from './text/csv.ts';
import { allBut } from './text/text-columns.ts';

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

/** Maximum value of a byte, the default divisor for bytes. */
const BYTE_SCALE = 255;

/** The data files of a learner. */
export interface DataInit {
  readonly model: {
    readonly spec: {
      readonly data: DataSpec;
      readonly task?: TaskName | undefined;
      readonly learning?: Partial<Learning>;
    };
  };
  readonly data: DataFile;
  /** Name of `data`, for messages. Default: the file of the spec's source. */
  readonly dataName?: string | undefined;
  readonly ownData?: DataFile | undefined;
  readonly ownReading?: OwnReading | undefined;
  /** Columns and classes of the model's table, if the data are a different table. */
  readonly schema?: TableSchema | undefined;
  /** The split that the weights were trained with so far. */
  readonly split?: SplitBasis | undefined;
}

/** How messages call the validator's own data. */
export const OWN_DATA = safe`the validator's own data`;

export const noOwnData = (): DataError =>
  new DataError(
    'DataUnreachable',
    concat(
      'data.partition is own, but this validator has no data of its own. Send it a file with murmur own-data, or set ',
      'data.claimName or data.configMap in the ValidatorNode.',
    ),
  );

/**
 * Reads the data files of a learner into tables.
 * @throws DataError that names the row and the fix
 */
export async function prepareData(init: DataInit, context: ReadContext): Promise<Tables> {
  const { data, task, learning } = init.model.spec;
  const facts = data.source?.builtin === undefined ? undefined : BUILTIN_DATASETS[data.source.builtin];
  const spec = tableSpecOf({ ...data, missing: data.missing ?? facts?.missing }, task, init.schema);
  const name = init.dataName ?? fileNameOf(data.source);
  const first = await firstReading(init, spec, context);
  const shared = { ...(await readTable(init.data, name, first.spec, context)), ...first.found };
  try {
    if (init.split === 'none' && data.split.findGroups === true && data.schema === undefined) {
      refuseEmptyColumns(shared, notData(name));
      refuseLeaks(shared, notData(name), data);
    }
    if (data.columnEncoding === 'extended' && shared.schema?.columns.some(isExtended) !== true) {
      throw new DataError(
        'DataMalformed',
        safe`data.columnEncoding is for tables, but the data are images or arrays. Remove it.`,
      );
    }
    const defaultScale = shared.scale ?? (shared.kind === 'uint8' ? BYTE_SCALE : Number.NaN);
    const scale = Number(data.scale ?? facts?.scale ?? defaultScale);
    const columns = data.schema?.columns;
    if (data.schema !== undefined && columns === undefined && Number.isNaN(scale)) {
      throw new DataError(
        'DataMalformed',
        safe`The features are not bytes, and data.schema does not say how to scale them. Set data.scale, or data.schema.columns.`,
      );
    }
    const tables = {
      shared,
      scale: Number.isNaN(scale) ? undefined : scale,
      ...(columns && { scaling: declaredScaling(declaredFeatures(data)) }),
    };
    if (data.partition !== 'own' || hasOwnProbe(data)) return tables;
    if (init.ownData === undefined) throw noOwnData();
    const { classes, timeUnits } = shared;
    const isPrivate = learning?.privacy !== undefined;
    const wanted = ownSpec({ ...spec, classes, timeUnits, isPrivate }, shared.schema, init.ownReading);
    const own = await readTable(
      init.ownData,
      OWN_DATA,
      await ownReadingBeside(init.ownData, wanted, init, shared, context),
      context,
    );
    if (own.columns !== shared.columns) {
      own.close();
      throw new DataError(
        'DataShapeMismatch',
        safe`The validator's own data have ${own.columns} feature columns, but the model's data have ${shared.columns}. Use the same columns.`,
      );
    }
    return { ...tables, own };
  } catch (error) {
    shared.close();
    throw error;
  }
}

/** How the table is read from which rows are held out. */
export async function firstReading(init: DataInit, spec: TableSpec, context: ReadContext): Promise<FoundReading> {
  const { data } = init.model.spec;
  const given = hasOwnProbe(data) ? asOwn(spec, init.ownReading) : spec;
  if (data.source?.builtin !== undefined) return { spec: given, found: {} };
  const rules = searchRulesOf(init.model.spec, init.split);
  return withFound(init.data, init.dataName ?? fileNameOf(data.source), given, context, rules);
}

/** How an owner's file is read beside the shared table. Its patients can be in a column of another name. */
export async function ownReadingBeside(
  file: DataFile,
  spec: TableSpec,
  { model }: Pick<DataInit, 'model'>,
  shared: Pick<Dataset, 'found'>,
  context: ReadContext,
): Promise<TableSpec> {
  const { data, learning } = model.spec;
  const isApplied = data.split.findGroups === true;
  const rules = {
    isApplied,
    ways: ['group'],
    earlier: shared.found,
    isSecret: learning?.privacy !== undefined,
  } as const;
  return (await withFound(file, OWN_DATA, spec, context, rules)).spec;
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
      ? allBut([
          ...columns.flatMap((column) => column.name ?? []),
          spec.own?.label === undefined ? label : (spec.label ?? label),
        ])
      : undefined,
    table: (table, wanted) => (spec.own ? readOwnCells : readCells)(table, { ...wanted, text: undefined }, context),
    images: (source, labels) => readImages(source, labels, spec, context),
    arrays: (read) => read(),
  });
  if (!isListed || table.columns === featuresIn(columns))
    return asDeclared(withEnoughRows(table, notData(name), spec), spec);
  table.close();
  throw new DataError(
    'DataShapeMismatch',
    safe`The records of ${notData(name)} have ${table.columns} numbers, but data.schema.columns describes ${featuresIn(columns)}. Use a table with these columns.`,
  );
}
