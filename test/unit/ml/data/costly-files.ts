/** Small files that a careless reader needs minutes or years for, and what must come of them. */
import { gzipSync } from 'node:zlib';
import { framed } from '../../../fuzz/readers/mutations.ts';
import type { Input } from '../../../fuzz/readers/timed-reader.ts';
import { png, tar, tarGz, zip } from './data-files.ts';

export type CostlyFile = readonly [what: string, make: () => Input, outcome: RegExp];

const MIB = 1024 * 1024;
const NUMBERS = 'a,b,label\n1,2,0\n3,4,1\n';
const TEXTS = 'a,b,label\nx,2,0\ny,4,1\n';
const PIXEL = png(1, 1, [0]);

const text = (content: string): Input => ({ file: Buffer.from(content) });
const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const named = <T>(count: number, name: (i: number) => string, content: T): Record<string, T> =>
  Object.fromEntries(times(count, (i) => [name(i), content]));
const names = (count: number): string[] => times(count, (i) => `c${i}`);

/** A gzip of a start and about `mebibytes` of one piece. It has many members, so that it is quick to make. */
function packed(start: string, piece: string | Buffer, mebibytes = 400): Buffer {
  const length = Buffer.byteLength(piece);
  const member = gzipSync(Buffer.alloc(Math.ceil(MIB / length) * length, piece));
  return Buffer.concat([gzipSync(start), ...times(mebibytes, () => member)]);
}

/** A table whose first column has this cell below an ordinary text. */
const withCell = (cell: string): Input => text(`${TEXTS}"${cell}",5,0\n`);

/** A table of two rows and `count` feature columns, whose cells start with `prefix`. */
const wide = (prefix: string, count: number): Input =>
  text(times(2, (row) => `${`${prefix}${row},`.repeat(count)}${row}\n`).join(''));

function pngWithSecondHeader(): Buffer {
  const header = Buffer.from(PIXEL.subarray(12, 29));
  header.writeUInt32BE(30_000, 4);
  header.writeUInt32BE(30_000, 8);
  return Buffer.concat([PIXEL.subarray(0, 33), framed(header), PIXEL.subarray(33)]);
}

/** Each of these is read within a second. */
export const QUICK: readonly CostlyFile[] = [
  ['comments with %', () => text(times(24, (i) => `%    note ${i}   \n%\n`).join('') + NUMBERS), /^2 rows/],
  ['comments with #', () => text('# a note\r\n#\r\n'.repeat(300) + NUMBERS.replaceAll(',', ';')), /^2 rows/],
  ['blank lines', () => ({ file: packed(NUMBERS, '\n'), limits: { rows: 1000 } }), /more than \d+ lines/],
  [
    'blank lines in an archive',
    () => ({ file: zip({ 'a.csv': NUMBERS + '\n'.repeat(MIB) }, { deflate: true }), limits: { rows: 1000 } }),
    /more than 2000 lines/,
  ],
  ['blank lines that are not packed', () => ({ ...text(NUMBERS + '\n'.repeat(5000)), limits: { rows: 2 } }), /^2 rows/],
  [
    'a gzip in a zip',
    () => ({
      file: zip({ 'a.csv.gz': packed(NUMBERS, `${' '.repeat(1023)}\n`, 100) }, { deflate: true }),
      limits: { freelyUnpackedBytes: MIB },
    }),
    /unpacks to more than 1 MiB/,
  ],
  ['packed comments', () => ({ file: packed(TEXTS, '# a\n') }), /^Row 4 of data has 1 columns/],
  ['an endless line', () => ({ file: packed(NUMBERS, '1') }), /longer than 32 MiB/],
  ['an endless quoted cell', () => ({ file: packed(`${NUMBERS}"`, '""\n') }), /quote that is not closed/],
  [
    'quoted cells of many lines with quotes',
    () => text(TEXTS + `"${'""\n'.repeat(20_000)}",5,0\n`.repeat(8)),
    /^10 rows/,
  ],
  [
    'many lines in a cell of a wide record',
    () => text(`${NUMBERS}"${'\n'.repeat(60_000)}"${',1'.repeat(60_000)}\n`),
    /has 60001 columns/,
  ],
  [
    'short rows below a wide header',
    () => text(`${names(20_000)}\n${times(20_000, () => 'x')}\n${'x\n'.repeat(MIB)}`),
    /1 columns/,
  ],
  [
    'too many text columns',
    () => ({ ...wide('x', 501), limits: { columns: 1000 } }),
    /has 501 feature columns.* limit .* is 500\./,
  ],
  ['the maximum of text columns', () => ({ ...wide('x', 500), limits: { columns: 1000 } }), /^2 rows/],
  ['the maximum of numeric columns', () => ({ ...wide('', 1000), limits: { columns: 1000 } }), /^2 rows/],
  ['spaces after a time', () => withCell(`2024-01-31 1:02${' '.repeat(MIB / 2)}x`), /^3 rows/],
  ...['2024-01-31', '31/1/2024', '31 Jan 2024', 'Jan 31 2024'].map(
    (date): CostlyFile => [`spaces after ${date}`, () => withCell(`${date}${' '.repeat(MIB / 2)}x\rx`), /^3 rows/],
  ),
  ['combining marks', () => withCell(`a${'\u0301'.repeat(MIB / 4)}${'\u0316'.repeat(MIB / 4)}`), /^3 rows/],
  [
    'spaces in a name of a class',
    () => ({
      file: zip({
        'X_train.txt': '1 2\n3 4\n',
        'y_train.txt': '0\n1\n',
        'classes.txt': `0 a${' '.repeat(MIB / 2)}b\n1 c\n`,
      }),
    }),
    /^2 rows/,
  ],
  ['many spellings of a label', () => text(NUMBERS + times(150_000, (i) => `1,2,0e${i}\n`).join('')), /^150002 rows/],
  [
    'many columns that are matched by name',
    () => ({
      ...text(`${names(50_000).reverse()},label\n${'1,'.repeat(50_000)}0\n`),
      spec: {
        classes: 2,
        schema: { label: 'label', columns: names(50_000).map((name) => ({ name, kind: 'number' })) },
      },
    }),
    /^1 rows/,
  ],
  [
    'links to a large image',
    () => ({
      file: tarGz({
        'a/1.png': Buffer.concat([PIXEL.subarray(0, 33), framed(Buffer.alloc(MIB, 'a')), PIXEL.subarray(33)]),
        ...named(900, (i) => `b${i}`, 'a'),
      }),
    }),
    /links in data stand for more than 256 MiB/,
  ],
  [
    'deep paths beside a link',
    () => ({ file: tarGz({ 'a/1.png': PIXEL, b: 'a', ...named(300, (i) => `${'c/'.repeat(8000)}${i}.png`, PIXEL) }) }),
    /links in data stand for more than 256 MiB/,
  ],
  ['a PNG with a second header', () => ({ file: zip({ 'a/1.png': pngWithSecondHeader() }) }), /second header/],
];

const TOO_MANY_LINES = /more than 20971520 lines/;

/** These are read line by line until a limit is reached. */
const ENDLESS: readonly CostlyFile[] = [
  ['blank lines', () => ({ file: packed(NUMBERS, '\n') }), TOO_MANY_LINES],
  ['nothing but blank lines', () => ({ file: packed('', '\r\n') }), TOO_MANY_LINES],
  ['lines of spaces', () => ({ file: packed(NUMBERS, '   \n') }), TOO_MANY_LINES],
  ['lines of separators', () => ({ file: packed(TEXTS, ',,\n') }), TOO_MANY_LINES],
  ['long lines of separators', () => ({ file: packed(TEXTS, `${','.repeat(9999)}\n`, 400) }), /more than 256 MiB/],
  ['rows that are dropped', () => ({ file: packed(NUMBERS, '1,,0\n'), spec: { missing: 'drop' } }), TOO_MANY_LINES],
];

/** These reach limits, which takes seconds. */
export const LONG: readonly CostlyFile[] = [
  ...ENDLESS,
  [
    'many columns with many categories',
    () => ({ file: Buffer.concat(times(200, (i) => gzipSync(`${`x${i},`.repeat(100_000)}0\n`))) }),
    /categories in all/,
  ],
  ['a million text columns', () => wide('x', 1_000_000), /has 1000000 feature columns.* limit .* is 524288\./],
  ['a long number', () => withCell(`1${"'000".repeat(7 * MIB)}`), /^3 rows/],
  ['a long number in Arabic digits', () => withCell('٩'.repeat(15 * MIB)), /^3 rows/],
  [
    'empty members of a tar',
    () => ({ file: packed('', tar({ a: Buffer.alloc(0) }).subarray(0, 512)) }),
    /more than 256 MiB/,
  ],
  ['empty members of a zip', () => ({ file: zip(named(65_000, (i) => `${i}.exe`, '')) }), /without tables/],
  ['members of a zip without endings', () => ({ file: zip(named(65_000, String, '')) }), /more than 10000 tables/],
  [
    'many tables without labels',
    () => ({ file: zip(named(10_000, (i) => `${i}/X_train.txt`, '')) }),
    /has 10000 tables/,
  ],
  ['many classes', () => ({ file: tar(named(65_000, (i) => `class${i}/1.png`, PIXEL)) }), /^65000 rows/],
];
