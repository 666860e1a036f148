/** Applies a site's mapping to the rows of a request, by the rules for its tables. See ADR 143. Pure. */
import { z } from 'zod';
import { Mapping, type ModelData } from '../../../api/index.ts';
import { defined, isRecord } from '../../../lib/base/index.ts';
import { isoWithOffset } from '../calendar.ts';
import { BadInputError, DataError } from '../errors.ts';
import { cellValue } from '../features.ts';
import { folded } from '../names.ts';
import type { SourceColumn, TableSchema } from '../schema.ts';
import { dateOf, isListed, numberOf } from '../text/values.ts';
import { ColumnCells } from './column-cells.ts';
import { mappedLabelOf } from './mapped-label.ts';
import type { SiteMapping } from './site-mapping.ts';

/** The field `mapping` of a request. It has all that the rows need, so that anybody can repeat the answer. */
export const RowMapping = z.strictObject({
  columns: Mapping.shape.columns,
  label: z.string().max(253).optional(),
  missingValues: z.array(z.string().max(253)).max(64).optional(),
  decimal: z.enum(['point', 'comma']).optional(),
  dates: z.enum(['dayFirst', 'monthFirst']).optional(),
});
export type RowMapping = z.output<typeof RowMapping>;

export const rowMappingOf = (
  { mapping, label, dialect }: Partial<Omit<SiteMapping, 'validator'>>,
  data: Partial<Pick<ModelData, 'missingValues'>> | undefined,
): RowMapping =>
  defined({
    columns: mapping?.columns,
    label,
    missingValues: data?.missingValues,
    decimal: dialect?.decimal,
    dates: dialect?.dates,
  });

type Convert = (value: unknown) => unknown;

interface Input {
  readonly name: string;
  /** As the site has it. */
  readonly from: string;
  readonly isAbsent: boolean;
  readonly convert: Convert;
}

export class MappedRows {
  /** From the site's unit of the label to that of the Model; undefined if it is the same. */
  readonly labelFactor: number | undefined;
  readonly #inputs: readonly Input[];
  readonly #exact: ReadonlyMap<string, Input>;
  /** By the folded name at the site. Null for the label and other columns that are no input. */
  readonly #bySiteName = new Map<string, Input | null>();
  /** The inputs that have another name at the site, by their folded name in the Model. */
  readonly #renamed = new Map<string, Input>();

  /** @throws BadInputError if the mapping contradicts itself or the model */
  constructor(mapping: RowMapping, schema: TableSchema) {
    const rules = new Map(mapping.columns?.map((column) => [folded(column.name), column]));
    for (const { name, from = name } of rules.values()) this.#bySiteName.set(folded(from), null);
    this.#inputs = schema.columns.map((column): Input => {
      const { name = '' } = column;
      const rule = rules.get(folded(name));
      const convert = asRefusal('', () => converterOf(column, rule, mapping));
      const input = { name, from: rule?.from ?? name, isAbsent: rule?.absent === true, convert };
      if (rule !== undefined || !this.#bySiteName.has(folded(name))) this.#bySiteName.set(folded(input.from), input);
      if (folded(input.from) !== folded(name)) this.#renamed.set(folded(name), input);
      return input;
    });
    this.#exact = new Map(this.#inputs.map((input) => [input.from, input]));
    const factor = asRefusal('', () => mappedLabelOf({ mapping, label: mapping.label, schema }))?.factor;
    this.labelFactor = factor === undefined ? undefined : Number(factor);
  }

  /** The row in the terms of the Model. What is no row is left to the reader. @param i its index @throws BadInputError */
  of(instance: unknown, i: number): unknown {
    return asRefusal(`Instance ${i} does not fit the mapping of this site. `, () => {
      if (isRecord(instance)) return this.#ofRecord(instance, i);
      return Array.isArray(instance) ? this.#ofList(instance) : instance;
    });
  }

  /** A list has the order of the Model, with or without the absent columns. */
  #ofList(values: readonly unknown[]): readonly unknown[] {
    const inputs = this.#inputs;
    if (values.length === inputs.length) return inputs.map(({ convert }, at) => convert(values[at]));
    if (values.length !== inputs.filter(({ isAbsent }) => !isAbsent).length) return values;
    let next = 0;
    return inputs.map(({ isAbsent, convert }) => (isAbsent ? null : convert(values[next++])));
  }

  #ofRecord(record: Readonly<Record<string, unknown>>, i: number): object {
    const row = new Map<string, unknown>();
    for (const { name, isAbsent } of this.#inputs) if (isAbsent) row.set(name, null);
    for (const [key, value] of Object.entries(record)) {
      const input = this.#exact.get(key) ?? this.#bySiteName.get(folded(key));
      if (input) row.set(input.name, input.convert(value));
      if (input !== undefined) continue;
      const renamed = this.#renamed.get(folded(key));
      if (renamed !== undefined) throw inModelTerms(i, `has "${key}", which this site calls "${renamed.from}"`);
      row.set(key, value);
    }
    for (const { name, from } of this.#renamed.values())
      if (!row.has(name)) throw inModelTerms(i, `has no value for "${from}", which is this site's name of "${name}"`);
    return Object.fromEntries(row);
  }
}

const inModelTerms = (i: number, what: string): BadInputError =>
  new BadInputError(`Instance ${i} ${what}. Rows have the names, spellings and units of this site's mapping.`);

function asRefusal<T>(before: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    throw error instanceof DataError ? new BadInputError(`${before}${error.message}`) : error;
  }
}

function converterOf(
  column: SourceColumn,
  rule: NonNullable<RowMapping['columns']>[number] | undefined,
  { decimal, dates, missingValues }: RowMapping,
): Convert {
  const { kind, unit } = column;
  // The reader finds the spelling of a category. A JSON number has no decimal comma, and needs no sign of its unit.
  const expected = { kind: kind === 'category' ? 'text' : kind } as const;
  const ofNumbers = rule && new ColumnCells(rule, { decimal: 'point', missingValues, expected });
  const options = { decimal: decimal ?? 'point', missingValues, expected: { ...expected, ...defined({ unit }) } };
  const ofTexts = rule && new ColumnCells(rule, options);
  const ofText = (given: string): unknown => {
    const cell = ofTexts?.of(given) ?? given;
    if (kind === 'date' && dates !== undefined && !Number.isNaN(dateOf(cell, dates))) return isoWithOffset(cell, dates);
    if (kind !== 'number' || isListed(cell, column.missingValues)) return cell;
    // Without a stated mark, 1.234 could be a thousand times as much. The reader refuses such texts.
    if (decimal === undefined && ofTexts?.hasRuleFor(given) !== true) return given;
    const value = cellValue(cell, column, options.decimal);
    return Number.isNaN(value) ? cell : value;
  };
  return (value) => {
    if (typeof value === 'string' || typeof value === 'boolean') return ofText(String(value).trim());
    if (ofNumbers === undefined || typeof value !== 'number' || !Number.isFinite(value)) return value;
    const cell = ofNumbers.of(String(value));
    const number = kind === 'number' ? numberOf(cell, 'point') : Number.NaN;
    return Number.isNaN(number) ? cell : number;
  };
}
