/** Finds the part of a mapping that describes the label. Pure. */
import type { MappedColumn, Mapping } from '../../../api/index.ts';
import { DataError } from '../errors.ts';
import { listed } from '../names.ts';
import { notData, safe } from '../safe-text.ts';
import type { TableSchema } from '../schema.ts';
import { isPlace } from '../text/text-columns.ts';
import { ignoring } from '../typed/typed-table.ts';

export interface MappedLabelOptions {
  readonly mapping?: Mapping | undefined;
  /** As `asOwn` gives it. */
  readonly label?: string | undefined;
  readonly schema?: TableSchema | undefined;
  /** The columns with text. */
  readonly text?: readonly string[] | undefined;
}

/** The outputs for one row. A single one is a quantity. @param factor from the site's unit of the label to that of the Model */
export const inUnitOfSite = (outputs: readonly number[], factor: number | undefined): readonly number[] =>
  factor !== undefined && outputs.length === 1 ? outputs.map((value) => value / factor) : outputs;

/** The columns that the model takes. */
export const inputNamesOf = ({ text, schema }: MappedLabelOptions): readonly string[] =>
  text ?? schema?.columns.flatMap(({ name }) => name ?? []) ?? [];

/** If the label has no name, it is the only column with changed cells that is no input. @throws DataError if there are several */
export function mappedLabelOf(options: MappedLabelOptions): MappedColumn | undefined {
  const { mapping: { columns = [] } = {}, label, schema } = options;
  const named = label === undefined || isPlace(label) ? schema?.label : label;
  if (named !== undefined) return columns.find(({ name }) => ignoring([named])(name));
  const isInput = ignoring(inputNamesOf(options));
  const others = columns.filter(({ name, factor, values, unknown }) => !isInput(name) && (factor ?? values ?? unknown));
  if (others.length <= 1) return others[0];
  throw new DataError(
    'DataMalformed',
    safe`It is not clear which of ${notData(listed(others.map(({ name }) => name)))} in the mapping is the label. Name it with murmur own-data --label.`,
  );
}
