/** Reads labels as training does, for a model whose classes are known. A label that training would refuse is reported instead. Pure. */
import type { MappedColumn } from '../../../api/index.ts';
import { DataError } from '../errors.ts';
import { type LabelOptions, type LabelReader, labelReader } from '../label-reader.ts';
import { ColumnCells } from '../mapping/column-cells.ts';
import { safe } from '../safe-text.ts';
import { type Decimal, isListed, isMissing, isNullWord } from '../text/values.ts';
import type { LabelCell } from './model-inputs.ts';

/** So many different texts are remembered. A column of ids, given by mistake, has more. */
const MAX_REMEMBERED = 10_000;

export interface KnownLabelOptions extends LabelOptions {
  readonly missingValues?: readonly string[] | undefined;
  /** How the owner writes its labels. Quantities stay in its unit. */
  readonly mapped?: MappedColumn | undefined;
}

/** The number of a class, or a quantity. `unknown` is none of the classes, or not a number with the right unit. */
export type KnownLabel = number | 'missing' | 'unknown';

export class KnownLabels {
  readonly #options: KnownLabelOptions;
  readonly #classes = new Map<string, KnownLabel>();
  #quantities: LabelReader | undefined;
  #cells: ColumnCells | undefined;

  constructor(options: KnownLabelOptions) {
    this.#options = options;
  }

  read({ text, decimal }: LabelCell): KnownLabel {
    const { mapped, task, schema, missingValues } = this.#options;
    if (mapped === undefined) return this.#known(text, decimal);
    const unit = schema?.labelUnit;
    const expected = task === 'regression' ? ({ kind: 'number', ...(unit && { unit }) } as const) : undefined;
    this.#cells ??= new ColumnCells(mapped, { decimal, missingValues, expected });
    const label = this.#known(this.#cells.of(text), decimal);
    return task === 'regression' && typeof label === 'number' ? label / Number(mapped.factor ?? 1) : label;
  }

  #known(text: string, decimal: Decimal): KnownLabel {
    if (text === '' || isListed(text, this.#options.missingValues)) return 'missing';
    if (this.#options.task === 'regression') return this.#quantity(text, decimal);
    const label = this.#classes.get(text) ?? this.#class(text, decimal);
    if (this.#classes.size < MAX_REMEMBERED) this.#classes.set(text, label);
    return label;
  }

  #quantity(text: string, decimal: Decimal): KnownLabel {
    if (isMissing(text) || isNullWord(text)) return 'missing';
    const reader = this.#quantities ?? labelReader(safe``, this.#options, { decimal });
    this.#quantities = reader;
    return unlessRefused(() => reader.add(text, 0));
  }

  #class(text: string, decimal: Decimal): KnownLabel {
    const { schema = { columns: [] }, missingValues } = this.#options;
    if (missingValues === undefined && isMissing(text) && !schema.classes?.includes(text)) return 'missing';
    // A reader judges its labels as a whole, so each text gets its own.
    const reader = labelReader(safe``, { ...this.#options, schema }, { decimal });
    return unlessRefused(() => {
      const id = reader.add(text, 0);
      return reader.finish().relabelled?.[id] ?? id;
    });
  }
}

function unlessRefused(read: () => number): number | 'unknown' {
  try {
    return read();
  } catch (error) {
    if (error instanceof DataError) return 'unknown';
    throw error;
  }
}
