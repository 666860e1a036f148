/** Reads what the sheets of an Excel workbook share: their list, texts and number formats (ECMA-376, part 1, section 18). */
import path from 'node:path';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { safe } from '../safe-text.ts';
import { RichText, readXml } from './xml.ts';

export interface Sheet {
  readonly name: string;
  /** Path of its XML in the zip. */
  readonly path: string;
  readonly isHidden: boolean;
}

/** How a number is shown. */
export type NumberFormat = 'number' | 'date' | 'time';

export interface Workbook {
  readonly sheets: readonly Sheet[];
  /** Whether dates count from 1904, as on old Macs. */
  readonly is1904: boolean;
  /** By the index of a cell's style. */
  readonly formats: readonly NumberFormat[];
  /** A shared text by its index. */
  text(index: number): string | undefined;
}

/** More sheets, styles or formats than Excel allows. */
const MAX_ITEMS = 100_000;
const MAX_NAME_CHARACTERS = 256;
const MAX_SHARED_BYTES = 128 * 1024 * 1024;

/** A short copy, because a part of the XML would keep all of that in memory. */
const copied = (text = ''): string => Buffer.from(text.slice(0, MAX_NAME_CHARACTERS)).toString();

function checkCount(count: number): void {
  if (count > MAX_ITEMS) throw new Error('it has too many sheets or styles');
}

/** @throws DataError */
export async function readWorkbook(source: ByteSource, context: ReadContext): Promise<Workbook> {
  const parts = new Map<string, { readonly type: string; readonly path: string }>();
  const onRelationship = (name: string, attribute: (name: string) => string | undefined): void => {
    if (name !== 'Relationship') return;
    const target = path.posix.resolve('/xl', copied(attribute('Target'))).slice(1);
    parts.set(copied(attribute('Id')), { type: path.posix.basename(copied(attribute('Type'))), path: target });
    checkCount(parts.size);
  };
  await readXml(source, 'xl/_rels/workbook.xml.rels', { open: onRelationship }, context);
  const sheets: Sheet[] = [];
  let is1904 = false;
  await readXml(
    source,
    'xl/workbook.xml',
    {
      open(name, attribute) {
        if (name === 'workbookPr') is1904 ||= ['1', 'true'].includes(attribute('date1904') ?? '');
        const part = name === 'sheet' ? parts.get(attribute('id') ?? '') : undefined;
        if (part?.type !== 'worksheet') return;
        const isHidden = (attribute('state') ?? 'visible') !== 'visible';
        checkCount(sheets.push({ name: copied(attribute('name')), path: part.path, isHidden }));
      },
    },
    context,
  );
  const pathOf = (type: string): string => [...parts.values()].find((part) => part.type === type)?.path ?? '';
  const formats = await readFormats(source, pathOf('styles'), context);
  return { sheets, is1904, formats, text: await readTexts(source, pathOf('sharedStrings'), context) };
}

async function readFormats(source: ByteSource, file: string, context: ReadContext): Promise<NumberFormat[]> {
  const custom = new Map<number, NumberFormat>();
  const formats: NumberFormat[] = [];
  let list = '';
  await readXml(
    source,
    file,
    {
      open(name, attribute) {
        if (['numFmts', 'cellStyleXfs', 'cellXfs', 'dxfs'].includes(name)) list = name;
        const id = (): number => Number(attribute('numFmtId'));
        if (list === 'numFmts' && name === 'numFmt') custom.set(id(), formatOf(copied(attribute('formatCode'))));
        if (list === 'cellXfs' && name === 'xf') formats.push(custom.get(id()) ?? builtinFormat(id()));
        checkCount(Math.max(custom.size, formats.length));
      },
    },
    context,
  );
  return formats;
}

function builtinFormat(id: number): NumberFormat {
  const within = (first: number, last: number): boolean => id >= first && id <= last;
  if (within(18, 21) || within(32, 33) || id === 45 || id === 47) return 'time';
  // Those from 27 on are East Asian dates.
  return within(14, 22) || within(27, 36) || within(50, 58) ? 'date' : 'number';
}

/** The kind of a format such as `dd.mm.yyyy` or `0.0 "days"`. Durations, such as `[h]:mm`, are numbers of days. */
function formatOf(code: string): NumberFormat {
  if (/\[(h+|m+|s+)\]/i.test(code)) return 'number';
  const letters = code.replace(/"[^"]*"|\[[^\]]*\]|[\\_*].|general/gi, '');
  if (/[dy]|mmm/i.test(letters)) return 'date';
  return /[hs]/i.test(letters) ? 'time' : 'number';
}

/** The texts are kept outside of the heap, because there can be millions. */
async function readTexts(source: ByteSource, file: string, context: ReadContext): Promise<Workbook['text']> {
  const bytes = new ArrayBuffer(0, { maxByteLength: MAX_SHARED_BYTES });
  const offsets = new ArrayBuffer(4, { maxByteLength: MAX_SHARED_BYTES });
  const [all, ends] = [new Uint8Array(bytes), new Uint32Array(offsets)];
  const rich = new RichText();
  let count = 0;
  const grow = (buffer: ArrayBuffer, size: number): void => {
    if (size > buffer.byteLength) buffer.resize(Math.min(2 * size, MAX_SHARED_BYTES));
  };
  const add = (text: Buffer): void => {
    const start = ends[count++] ?? 0;
    if (start + text.length + 4 * (count + 1) > MAX_SHARED_BYTES) {
      throw new DataError('DataTooLarge', safe`${source.name} has more than 128 MiB of text. Save the table as CSV.`);
    }
    grow(bytes, start + text.length);
    grow(offsets, 4 * (count + 1));
    all.set(text, start);
    ends[count] = start + text.length;
  };
  await readXml(
    source,
    file,
    {
      open: (name) => rich.mark(name, true),
      text: (text) => rich.add(text),
      close: (name) => (name === 'si' ? add(Buffer.from(rich.take())) : rich.mark(name, false)),
    },
    context,
  );
  const texts = Buffer.from(bytes, 0, ends[count]);
  return (index) =>
    Number.isInteger(index) && index >= 0 && index < count
      ? texts.toString('utf8', ends[index], ends[index + 1])
      : undefined;
}
