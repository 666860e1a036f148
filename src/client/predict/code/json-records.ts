/** Reads JSON and JSON Lines as instances for a Model's own code. Their values stay as they are. */
import { decodeText, isRecord } from '../../../lib/base/index.ts';
import type { UnlabelledOptions } from '../../../ml/data/index.ts';
import { usageError } from '../../errors.ts';
import { printable } from '../../pod/exchange.ts';
import type { CodeValue, InputRecord } from '../instances.ts';
import { linesOf } from '../raw-inputs.ts';

type Keep = UnlabelledOptions['keep'];

const LINES_NAME = /\.(jsonl|ndjson)$/i;
/** The size of a request. */
const MAX_LINE_LENGTH = 4 * 1024 * 1024;

/** A table can start with a bracket too, as in `[id],[size]`. @param head the start of the file */
export const isJson = (name: string, head: string): boolean =>
  LINES_NAME.test(name) || /^\s*(\{|\[\s*([-\d"[\]{]|true|false|null))/.test(head);

/** @throws CommandError */
export async function* jsonRecords(
  bytes: Parameters<typeof linesOf>[0],
  name: string,
  keep: Keep,
): AsyncGenerator<InputRecord> {
  let names = keep?.columns === 'all' ? undefined : keep?.columns;
  for await (const { row, value, written } of valuesIn(bytes, name, keep !== undefined)) {
    const wrong = (what: string, fix: string) => usageError(printable(`Row ${row} of ${name} ${what}.`), fix);
    // JSON would send it as null, which is NaN.
    if (hasInfinity(value)) throw wrong('has a number that is too large', 'Correct it.');
    if (keep === undefined) {
      // NaN is sent as null.
      yield { row, instance: value ?? Number.NaN };
      continue;
    }
    if (!isRecord(value) || !isRecord(written))
      throw wrong(`is not an object, so it has no columns for ${keep.flag}`, `Leave out ${keep.flag}.`);
    names ??= Object.keys(value);
    const cells = names.map((key) => {
      if (!Object.hasOwn(value, key)) throw wrong(`has no "${key}"`, `Correct the row, or ${keep.flag}.`);
      const cell = value[key];
      return typeof cell === 'object' && cell !== null ? JSON.stringify(cell) : String(written[key] ?? '');
    });
    const sent = Object.entries(value).filter(([key]) => keep.columns === 'all' || !keep.columns.includes(key));
    yield { row, instance: Object.fromEntries(sent), kept: { names, cells, decimal: 'point' } };
  }
}

const hasInfinity = (value: CodeValue): boolean =>
  typeof value === 'object' && value !== null
    ? Object.values(value).some(hasInfinity)
    : typeof value === 'number' && !Number.isFinite(value);

interface JsonRow {
  readonly row: number;
  readonly value: CodeValue;
  /** The same with numbers as the texts that they are in the file, so that a long id keeps its digits. */
  readonly written: CodeValue | undefined;
}

async function* valuesIn(
  bytes: Parameters<typeof linesOf>[0],
  name: string,
  keepsDigits: boolean,
): AsyncGenerator<JsonRow> {
  const text = bytes instanceof Uint8Array && !LINES_NAME.test(name) ? decodeText(bytes) : '';
  const whole = parsed(text);
  if (whole !== undefined) {
    const written = keepsDigits ? instancesOf(parsed(text, asWritten) ?? null) : [];
    return yield* instancesOf(whole).map((value, at) => ({ row: at + 1, value, written: written[at] }));
  }
  const advice = 'Write one instance on each line, or {"instances": [...]}. For NaN, write null.';
  const notLines = () => usageError(`${name} is not text with lines of up to 4 MiB.`, advice);
  for await (const { row, line } of linesOf(bytes, MAX_LINE_LENGTH, notLines)) {
    const value = parsed(line);
    if (value === undefined) throw usageError(`Row ${row} of ${name} is not JSON.`, advice);
    yield { row, value, written: keepsDigits ? parsed(line, asWritten) : undefined };
  }
}

/** As for other Models, a flat list of numbers is one row. */
function instancesOf(whole: CodeValue): readonly CodeValue[] {
  if (isRecord(whole) && Array.isArray(whole.instances)) return whole.instances;
  return Array.isArray(whole) && !whole.some((item) => typeof item === 'number') ? whole : [whole];
}

const asWritten = (_key: string, value: unknown, context?: { readonly source?: string }): unknown =>
  typeof value === 'number' ? context?.source : value;

function parsed(text: string, reviver?: typeof asWritten): CodeValue | undefined {
  try {
    return JSON.parse(text, reviver);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
