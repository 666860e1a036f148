/** Recognizes unsupported formats, so that the error can name the format and a fix. Pure. */

/** A format that is not supported. */
export interface ForeignFormat {
  /** With its article: "a Feather file". */
  readonly name: string;
  /** What to do, as a sentence. */
  readonly fix: string;
}

const SAVE = 'Save it as XLSX or CSV.';
const UNPACK = 'Unpack it, or pack it with gzip or zip.';
const withPandas = (reader: string): string =>
  `Convert it to Parquet or CSV, for example with pandas: ${reader}(...).to_parquet(...).`;
// Without an encoding, pandas gives bytes in place of texts.
const SAS = withPandas('read_sas').replace('(...)', '(..., encoding="latin1")');

/** Magic bytes of binary formats, as latin1. */
const BINARY: readonly (readonly [string | RegExp, string, string])[] = [
  [
    '\xd0\xcf\x11\xe0',
    'an Excel workbook in the old format (XLS) or with a password',
    'Save it as XLSX without a password, or as CSV.',
  ],
  ['PAR1', 'a gzipped Parquet file', 'Unpack it: Parquet is compressed already.'],
  ['PARE', 'an encrypted Parquet file', 'Save it without encryption.'],
  [/^(ARROW1|FEA1)/, 'a Feather file', withPandas('read_feather')],
  ['ORC', 'an ORC file', withPandas('read_orc')],
  ['\x89HDF\r\n\x1a\n', 'an HDF5 file', withPandas('read_hdf')],
  ['MATLAB 5.0 MAT-file', 'a MATLAB file', 'Save its arrays with writematrix, or with numpy.savez.'],
  ['SQLite format 3', 'an SQLite database', withPandas('read_sql')],
  ['\x80\x03', 'a Python pickle', withPandas('read_pickle')],
  ['\x80\x04', 'a Python pickle', withPandas('read_pickle')],
  ['\x80\x05', 'a Python pickle', withPandas('read_pickle')],
  [/^RD[XA][23]\n/, 'an R data file', 'Save its table with write.csv.'],
  [/^\$FL[23]/, 'an SPSS file', withPandas('read_spss')],
  // Up to Stata 12, a file starts with the number of its format, the byte order and the file type.
  ...['q\x02', 'r\x02', 's\x02', 'q\x01', 'r\x01', 's\x01'].map(
    (start) => [`${start}\x01\0`, 'a Stata file', withPandas('read_stata')] as const,
  ),
  [`${'\0'.repeat(12)}\xc2\xea\x81\x60`, 'a SAS file', SAS],
  [
    /^(\x89PNG|\xff\xd8\xff|RIFF.{4}WEBP)/s,
    'a single image',
    'Use a zip, tar or folder with a folder of images for each class.',
  ],
  ['BZh', 'a bzip2 file', UNPACK],
  ['\xfd7zXZ\0', 'an xz file', UNPACK],
  ['\x28\xb5\x2f\xfd', 'a Zstandard file', UNPACK],
  ['7z\xbc\xaf\x27\x1c', 'a 7z archive', UNPACK],
  ['Rar!', 'a RAR archive', UNPACK],
];

const TEXT: readonly (readonly [RegExp, string, string])[] = [
  [/^<stata_dta>/, 'a Stata file', withPandas('read_stata')],
  [/^HEADER RECORD\*{7}LIB/, 'a SAS transport file', SAS],
  [/^%PDF-/, 'a PDF file', 'Save its table as CSV.'],
  [/^version https:\/\/git-lfs\./, 'only a pointer to a file in Git LFS', 'Get the file itself with git lfs pull.'],
  [/^<(!doctype html|html)/i, 'a web page', 'Download the file itself: the address may need a login.'],
  [/^<\?xml/, 'an XML file', withPandas('read_xml')],
  [
    /^(%[^\r\n]*[\r\n]\s*)*@relation\s/i,
    'an ARFF file',
    'Replace the lines up to @data by a line with the column names.',
  ],
];

/** A line of LIBSVM's format: a label, and pairs of column and value. */
const SPARSE = /^[-+\d.,e]+(\s+\d+:[-+\d.e]+)+\s*$/i;
const TIME = /^\d{1,2}:\d{2}$/;

/** The unsupported format of a file that starts with `head`; undefined if it is not recognized. */
export function foreignFormat(head: Buffer, isText: boolean): ForeignFormat | undefined {
  const start = head.toString('latin1').replace(/^\xef\xbb\xbf/, '');
  const found = isText
    ? TEXT.find(([mark]) => mark.test(start.trimStart()))
    : [...BINARY, ...TEXT].find(([mark]) => (typeof mark === 'string' ? start.startsWith(mark) : mark.test(start)));
  if (found !== undefined) return { name: found[1], fix: found[2] };
  if (!isText || !isSparse(start)) return undefined;
  return {
    name: 'a sparse table in the format of LIBSVM',
    fix: `Convert it to an array with load_svmlight_file of scikit-learn, and save it with numpy.savez.`,
  };
}

function isSparse(start: string): boolean {
  // The last line may be incomplete.
  const lines = start.split('\n').slice(0, -1).slice(0, 10);
  return (
    lines.length > 0 &&
    lines.every((line) => SPARSE.test(line)) &&
    lines.some((line) =>
      line
        .trim()
        .split(/\s+/)
        .slice(1)
        .some((pair) => !TIME.test(pair)),
    )
  );
}

/** Entries that identify a zip as a spreadsheet. */
const ZIPPED: readonly (readonly [RegExp, string])[] = [
  [/^xl\/workbook\.bin$/, 'a binary Excel workbook (XLSB)'],
  [/^Index\/Document\.iwa$/, 'a Numbers spreadsheet'],
  [/^mimetype$/, 'an OpenDocument file'],
];

/** The format of a zip that contains this path; undefined if the path does not identify one. */
export function foreignZip(path: string): ForeignFormat | undefined {
  const found = ZIPPED.find(([mark]) => mark.test(path));
  return found && { name: found[1], fix: SAVE };
}
