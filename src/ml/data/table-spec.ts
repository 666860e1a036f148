/** What a Model's spec says about reading a file, be it the shared one or an owner's. Pure. */
import {
  type Mapping,
  type ModelData,
  type OwnReading,
  type SplitWay,
  splitWayOf,
  type TaskName,
} from '../../api/index.ts';
import type { Dataset } from './dataset.ts';
import { declaredSchema } from './declared-schema.ts';
import { modelNameOf } from './mapping/mapped-names.ts';
import type { TableSchema, TimeUnits } from './schema.ts';
import { isPlace } from './text/text-columns.ts';

/** How the data of a model are read and split. `source` is absent for a file that is given directly, such as a user's. */
export type DataSpec = Omit<ModelData, 'source'> & Partial<Pick<ModelData, 'source'>>;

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
        | 'keep'
        | 'categories'
        | 'words'
        | 'missing'
        | 'missingValues'
        | 'dialect'
        | 'columnEncoding'
        | 'classLabels'
        | 'tokenization'
        | 'minRows'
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
  /** Whether `splitWay` was found, and not named by the user. Then a row that lacks its group or time is kept. */
  readonly isWayFound?: boolean | undefined;
  /** The column of the patients, if rows are not held out by it. */
  readonly groupColumn?: string | undefined;
  /** Those of `ignore` that the Model's spec lacks. */
  readonly alsoIgnored?: readonly string[] | undefined;
  /** Present for a validator's own file. */
  readonly own?: OwnReading | undefined;
  /** How the cells of this file become those that all other fields describe. It is never a field of the Model's `data`. */
  readonly mapping?: Mapping | undefined;
  /** Whether the Model has `learning.privacy`. */
  readonly isPrivate?: boolean | undefined;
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
  const mapping = withOwnLabel(own, spec.label);
  const label = own.label === undefined ? spec.label : modelNameOf(mapping, own.label);
  // That the files of others have a header says nothing against --header.
  const agreed = mapping?.header === undefined ? spec.dialect : { ...spec.dialect, header: undefined };
  return { ...spec, own, mapping, label, dialect: { ...agreed, ...own.dialect } };
}

/** A mapping knows the label by the Model's name, also if `label` gives it another. */
function withOwnLabel({ mapping, label }: OwnReading, agreed: string | undefined): Mapping | undefined {
  if (mapping?.columns === undefined || label === undefined || isPlace(label)) return mapping;
  const columns = mapping.columns.map((column) =>
    column.name === agreed ? { ...column, from: column.from ?? label } : column,
  );
  return { ...mapping, columns };
}

/** How the validator's own table is read: its columns and classes are matched with those of the shared table. */
export function ownSpec(shared: TableSpec, schema: TableSchema | undefined, own?: OwnReading): TableSpec {
  // It has no held-out rows. Its groups are needed, so that those which the shared table holds out are not trained on.
  const spec = { ...shared, splitWay: shared.splitWay?.kind === 'group' ? shared.splitWay : undefined };
  if (schema === undefined) return asOwn(spec, own);
  if (schema.label === undefined) return asOwn<TableSpec>({ ...spec, schema }, own);
  // `label` may be a position, which is valid for the shared table only.
  const { label, ...rest } = asOwn<TableSpec>({ ...spec, label: schema.label, schema }, own);
  return own?.label === undefined ? rest : { ...rest, label };
}
