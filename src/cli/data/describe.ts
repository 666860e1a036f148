/** Describes how a table was parsed, for text and JSON output. */
import { type Dataset, type SourceColumn, startsOf, type TableSpec, valueWidthOf } from '../../ml/data/index.ts';
import { splitFieldsOf } from '../train/held-out.ts';

/** A table as `murmur data` shows it. */
export interface DataSummary {
  readonly rows: number;
  readonly columns: readonly {
    readonly name: string;
    readonly kind: string;
    readonly categories?: readonly string[];
  }[];
  readonly label: {
    readonly column: string;
    /** Empty for regression. */
    readonly classes: readonly string[];
    /** For regression only. */
    readonly range?: { readonly min: number; readonly mean: number; readonly max: number };
  };
  /** How features are scaled: divided by a number, or each to mean 0 and deviation 1. */
  readonly scaling: { readonly divisor: number } | 'standardized';
  /**
   * Values of the first rows, before scaling. For a category, its index in `categories`, or -1 if it has none. For a text, the number of
   * its frequent words and pairs of words.
   */
  readonly first: readonly (readonly number[])[];
  /** Classes or quantities of the same rows. */
  readonly labels: readonly number[];
  readonly warnings: readonly string[];
}

const FIRST_ROWS = 10;
const BYTE_SCALE = 255;
/** The size limit of a ConfigMap, less a margin for its metadata. */
const MAX_CONFIGMAP_BYTES = 1_000_000;

export function summarize(table: Dataset, spec: TableSpec): DataSummary {
  const { rows, schema, notes = [], labels, classes } = table;
  const columns: readonly SourceColumn[] =
    schema !== undefined && schema.columns.length > 0
      ? schema.columns
      : Array.from({ length: table.columns }, () => ({ kind: 'number' }));
  const shown = Int32Array.from({ length: Math.min(rows, FIRST_ROWS) }, (_, row) => row);
  const features = table.read(shown);
  const divisor = table.scale ?? (table.kind === 'uint8' ? BYTE_SCALE : undefined);
  const numbers = numbersIn(columns.length, spec);
  return {
    rows,
    columns: columns.map(({ name, kind, codes, categories = codes }, i) => ({
      name: name ?? String(numbers[i]),
      kind,
      ...(categories === undefined ? {} : { categories }),
    })),
    label: {
      column: schema?.label ?? spec.label ?? spec.labels?.file ?? 'last',
      classes: schema?.classes ?? Array.from({ length: classes }, (_, label) => String(label)),
      ...(classes === 0 ? { range: rangeOf(labels) } : {}),
    },
    scaling: divisor === undefined ? 'standardized' : { divisor },
    first: [...shown].map((row) =>
      valuesOf(features.subarray(row * table.columns, (row + 1) * table.columns), columns),
    ),
    labels: [...shown].map((row) => shortest(labels[row] ?? 0)),
    warnings: notes,
  };
}

function rangeOf(labels: Dataset['labels']): NonNullable<DataSummary['label']['range']> {
  let [min, sum, max] = [Number.POSITIVE_INFINITY, 0, Number.NEGATIVE_INFINITY];
  for (const label of labels) {
    min = Math.min(min, label);
    sum += label;
    max = Math.max(max, label);
  }
  return { min: shortest(min), mean: Number((sum / labels.length).toPrecision(6)), max: shortest(max) };
}

/** Numbers of the features among all columns, as the flags and the Model count them. */
function numbersIn(count: number, { label, ignore = [] }: TableSpec): readonly number[] {
  const others = new Set([label, ...ignore].map((name) => (name?.toLowerCase() === 'first' ? 1 : Number(name))));
  const numbers: number[] = [];
  for (let number = 1; numbers.length < count; number++) if (!others.has(number)) numbers.push(number);
  return numbers;
}

function valuesOf(features: Float32Array, columns: readonly SourceColumn[]): readonly number[] {
  const starts = startsOf(columns);
  return columns.map((column, i) => {
    const { categories, origin = 0 } = column;
    const start = starts[i] ?? 0;
    if (categories !== undefined) return features.subarray(start, start + valueWidthOf(column)).indexOf(1);
    const value = shortest(features[start] ?? 0);
    return origin === 0 ? value : Number((value + origin).toPrecision(15));
  });
}

/** The number with the fewest digits that is the same in 32 bits: 5.1 and not 5.099999904632568. */
function shortest(value: number): number {
  for (let digits = 1; digits < 9; digits++) {
    const rounded = Number(value.toPrecision(digits));
    if (Math.fround(rounded) === value) return rounded;
  }
  return Number(value.toPrecision(9));
}

/** The `data` section of a Model that reads the file in this way. */
export function specFor(
  table: Pick<Dataset, 'rows' | 'classes' | 'schema'>,
  { split: _, task: ____, ...spec }: TableSpec & { readonly split?: unknown },
  { name, size }: { readonly name: string; readonly size: number },
): object {
  const { schema: __, classes: stated, format, label, splitWay, ...rest } = spec;
  const isSmall = size <= MAX_CONFIGMAP_BYTES && /^[-._A-Za-z0-9]+$/.test(name);
  const source = isSmall
    ? { configMap: { name: objectName(name), key: name } }
    : { claim: { claimName: objectName(name), path: storedName(name) } };
  const named = label ?? table.schema?.label;
  const split = splitFieldsOf(splitWay);
  // A stated number would put the names of rare classes into versions.
  const mayBeRare = (table.schema?.classes?.length ?? 0) > 2 && (stated ?? table.schema?.image) === undefined;
  return {
    source,
    ...(format === 'auto' ? {} : { format }),
    ...(named === undefined ? {} : { label: named }),
    ...(table.classes === 0 || mayBeRare ? {} : { classes: table.classes }),
    ...Object.fromEntries(Object.entries(rest).filter(([, value]) => value !== undefined)),
    ...(Object.keys(split).length > 0 && { split }),
  };
}

/** A file name that is valid in a volume: without spaces and other special characters. */
export const storedName = (file: string): string => file.replace(/[^\w.-]+/g, '-').replace(/^[.-]+/, '') || 'data';

const objectName = (file: string): string =>
  file
    .toLowerCase()
    .replace(/(\.(csv|tsv|txt|data|gz|zip|npz|npy|tar|tgz)){1,4}$/, '')
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-|-$/g, '')
    .slice(0, 50) || 'data';
