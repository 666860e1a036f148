/** The fields for one record of a model: a text, a value for each column, or a list of values. */
import type { ModelMetadata, SourceColumn } from '../page-state.ts';
import { el } from './dom.ts';
import { count, plural } from './format.ts';

export interface Fields {
  readonly elements: readonly HTMLElement[];
  /** The instance to send. Validators check it, and say what is wrong. @throws Error if a list does not fit */
  read(): unknown;
}

/** With more columns, pasting a row is easier than filling in a form. */
const MAX_FIELDS = 60;
let lists = 0;

export function fieldsOf({ modality, text = ['Text'], schema, columns: features }: ModelMetadata): Fields {
  if (modality === 'text') {
    const areas = text.map(() => el('textarea', { rows: 3, required: text.length === 1 }));
    return {
      elements: areas.map((area, at) => el('label', { class: 'wide' }, text[at], area)),
      read: () => areas.map(({ value }) => value).join('\n'),
    };
  }
  const columns = schema?.columns ?? [];
  if (columns[0]?.name !== undefined && columns.length <= MAX_FIELDS) {
    const fields = columns.map(fieldOf);
    return {
      elements: fields.map(({ label }) => label),
      read: () => Object.fromEntries(fields.map(({ column, input }) => [column.name, cellOf(input.value, column)])),
    };
  }
  const area = el('textarea', { rows: 3, required: true, spellcheck: 'false' });
  const length = columns.length || (features ?? 0);
  return {
    elements: [el('label', { class: 'wide' }, `${count(length)} values, separated by commas`, area)],
    read: () => listIn(area.value, length, columns),
  };
}

function listIn(text: string, length: number, columns: readonly SourceColumn[]): readonly unknown[] {
  const cells = text.split(/[,\t]/).map((cell, at) => cellOf(cell, columns[at]));
  const areNumbers = columns.every(({ kind }) => kind === 'number');
  const takes = `This model takes ${plural(length, areNumbers ? 'number' : 'value')}.`;
  if (cells.length === length + 1 && cells.at(-1) === null) throw new Error(`${takes} Remove the comma at the end.`);
  if (cells.length !== length) throw new Error(`${takes} The row has ${count(cells.length)}.`);
  const wrong = columns.length > 0 ? -1 : cells.findIndex((cell) => typeof cell !== 'number');
  if (wrong >= 0)
    throw new Error(`${takes} Value ${wrong + 1} is ${cells[wrong] === null ? 'empty' : 'not a number'}.`);
  return cells;
}

function fieldOf(column: SourceColumn) {
  const { name, kind, unit, categories = kind === 'boolean' ? ['true', 'false'] : undefined } = column;
  const mayBeEmpty = column.empty !== undefined;
  const list =
    categories &&
    el('datalist', { id: `categories-${lists++}` }, ...categories.map((value) => el('option', { value })));
  const input = el('input', {
    // A site's mapping can give numbers for words.
    ...(kind === 'number' && categories === undefined && { type: 'number', step: 'any' }),
    list: list?.id,
    required: !mayBeEmpty,
    placeholder: kind === 'date' ? 'YYYY-MM-DD' : mayBeEmpty ? 'missing' : undefined,
    autocomplete: 'off',
  });
  return { column, input, label: el('label', {}, unit === undefined ? name : `${name} (${unit})`, input, list) };
}

function cellOf(text: string, column: SourceColumn | undefined): number | string | null {
  const cell = text.trim();
  if (cell === '') return null;
  return (column?.kind ?? 'number') === 'number' && Number.isFinite(Number(cell)) ? Number(cell) : cell;
}
