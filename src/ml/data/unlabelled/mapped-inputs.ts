/** Applies an owner's mapping to a table to predict. It need have only the columns that the model takes. */
import { inputNamesOf, type MappedLabelOptions, mappedLabelOf } from '../mapping/mapped-label.ts';
import { modelNameOf } from '../mapping/mapped-names.ts';
import { headerDespite, type MappingOptions, mappedTable } from '../mapping/mapped-table.ts';
import { folded } from '../names.ts';
import type { CellTable } from '../text/cell-table.ts';
import { usualWidth } from '../text/dialect.ts';
import { isPlace } from '../text/text-columns.ts';
import { ignoring } from '../typed/typed-table.ts';

type Options = MappedLabelOptions & Pick<MappingOptions, 'missing' | 'missingValues' | 'dialect'>;

/** Labels stay as they are, since they can also come from another column or file. `KnownLabels` maps them. @throws DataError */
export function withMappedInputs(stored: CellTable, options: Options): CellTable {
  const { mapping, schema = { columns: [] } } = options;
  if (mapping === undefined) return stored;
  const isInput = ignoring(inputNamesOf(options));
  const columns = mapping.columns?.map((column) =>
    isInput(column.name) ? column : { name: column.name, from: column.from },
  );
  const header = mapping.header && headerFor(stored, mapping.header, options);
  const mayLack = (name: string): boolean => !isInput(name);
  return mappedTable(stored, { ...options, schema, mapping: { header, columns }, mayLack, isForPrediction: true })
    .table;
}

/** A file to predict may have a header of its own, or lack the label. */
function headerFor(stored: CellTable, header: string[], options: Options): string[] | undefined {
  const { names, below } = headerDespite(stored, header, options);
  if (names !== undefined) return undefined;
  if (usualWidth(below) !== header.length - 1) return header;
  const modelNames = header.map((name) => modelNameOf(options.mapping, name));
  const { label = options.schema?.label ?? mappedLabelOf(options)?.name ?? 'last' } = options;
  const isInput = ignoring(inputNamesOf(options));
  const others = [...modelNames.keys()].filter((at) => !isInput(modelNames[at] ?? ''));
  const at =
    others.length === 1 || isPlace(label)
      ? others
      : others.filter((one) => folded(modelNames[one] ?? '') === folded(label));
  return at.length === 1 ? header.filter((_, one) => one !== at[0]) : header;
}
