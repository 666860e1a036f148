/** Small valid files of all formats, with random changes. */
import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { idx, npy, npyOfTexts, png, rarePng, tar, zip } from '../../unit/ml/data/data-files.ts';
import { jpeg } from '../../unit/ml/data/images/jpeg-files.ts';
import { webp } from '../../unit/ml/data/images/webp-files.ts';
import { CALCULATED, fixture, workbookParts } from '../../unit/ml/data/typed/fixtures.ts';
import { type Draw, mutated, mutatedPng, mutatedTar, oneOf } from './mutations.ts';
import type { Input } from './timed-reader.ts';

const NUMBERS = Buffer.from('a,b,label\n1,2,0\n3.5,4,1\n5,6e2,0\n');
const TABLES = [
  NUMBERS,
  Buffer.from('% note\n%\n# a b label\n1 2 0\n3 4 1\n'),
  Buffer.from('sep=;\r\nday;price;sold;label\r\n31.1.2024 1:02;1.234,5 €;yes;x\r\n1.2.2024 3:04;2,5 €;no;y\r\n'),
  Buffer.from('"",town,at,label\n1,"a ""b""\nc",2024-01-31T01:02:03Z,x\n2,é,"Jan 3, 2024 1:02 pm",y\n'),
  Buffer.from('Title\nSize\t\tPrice\t\nlength\twidth\tnet\tlabel\ncm\tcm\t-\t\n1\tNA\t$3\t0\n4\t5\t$6\t1\n'),
  Buffer.from('\ufeffa|b|label\n1|x|0\n3|y|1\n', 'utf16le'),
];
const SIX = [1, 2, 3, 4, 5, 0];
const ARRAYS = [
  npy([2, 3], SIX),
  npy([2, 3], SIX, { descr: '>f8', fortran: true, version: 2 }),
  npy([2, 3], SIX, { descr: '<i8' }),
  npy([2, 1, 3], SIX, { descr: '|u1', fortran: true }),
];
const LABELS = [npy([2], [0, 1], { descr: '<i4' }), npyOfTexts(['cat', 'dog'], '<U'), npyOfTexts(['x', 'y'], '|S')];
const GREY = png(3, 2, SIX);
const PNGS = [
  GREY,
  png(1, 1, [1, 2, 3, 4], 'rgba'),
  rarePng(2, 1, [[0x40]], { colour: 3, depth: 1, chunks: { PLTE: SIX, tRNS: [0] } }),
  rarePng(1, 1, [SIX], { colour: 2, depth: 16, chunks: { tRNS: SIX, gAMA: [0, 0, 1, 0] } }),
  rarePng(2, 2, [[1], [2], [3, 4]], { colour: 0, depth: 8, isInterlaced: true }),
];
const JPEGS = (['baseline', 'progressive', 'turned', 'grey', 'printed'] as const).map(jpeg);
const WEBPS = (['lossless', 'lossy', 'turned', 'transparent', 'animated'] as const).map(webp);
const ARCHIVED = [
  { 'a/': Buffer.alloc(0), 'a/1.png': GREY, [`b/${'2'.repeat(100)}.png`]: GREY },
  { 'set/train.csv': NUMBERS, 'set/test.csv.gz': gzipSync(NUMBERS) },
  { 'x.npy': npy([2, 3], SIX), 'y.npy': npy([2], [0, 1]) },
];
const PARQUET = ['snappy', 'gzip', 'zstd', 'brotli', 'encodings', 'types', 'lists'].map((name) =>
  fixture(`${name}.parquet`),
);
const JSONS = [
  fixture('birds.jsonl'),
  Buffer.from('[{"a": [1, NaN], "2": "x\\"", "y": 0},\n{"a": null, "2": "]", "y": 1}]'),
  Buffer.from('[1, 2, 0]\n[3, 4, 1]\n'),
];
const LINKED = { 'a/1.png': GREY, 'b/1.png': '../a/1.png', c: 'a' };

const images = (image: Buffer): Input => ({ file: zip({ 'a/1.png': image, 'b/1.png': image }) });

/** The files with a change to one of them. */
function oneMutated<Name extends string>(files: Record<Name, Buffer>, draw: Draw): Record<Name, Buffer> {
  const name = oneOf(Object.keys(files) as Name[], draw);
  return { ...files, [name]: mutated(files[name], draw) };
}

/** The bytes with a few of them replaced, so that offsets stay valid. */
function overwritten(bytes: Buffer, draw: Draw): Buffer {
  const changed = Buffer.from(bytes);
  for (let left = 1 + draw(3); left > 0; left--) {
    changed.set(
      oneOf([[draw(256)], [0], [0xff, 0xff, 0xff, oneOf([0x0f, 0x7f], draw)], [0xfe, 0xff, 0xff, 0xff, 0x0f]], draw),
      draw(bytes.length - 5),
    );
  }
  return changed;
}

const MAKERS = {
  csv: (draw) => ({
    file: mutated(oneOf(TABLES, draw), draw),
    spec: oneOf(
      [
        {},
        { missing: 'fill' },
        { missing: 'drop' },
        { label: 'first', classes: 2 },
        { task: 'regression', missing: 'drop' },
        { missing: 'fill', missingValues: ['1'] },
      ],
      draw,
    ),
  }),
  'csv with labels': (draw) => {
    const texts = {
      'X_train.txt': '1 2\n3 4\n',
      'y_train.txt': '1\n2\n',
      'features.txt': '1 a\n2 b\n',
      'classes.txt': '1 x\n2 y\n',
    };
    const files = Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, Buffer.from(text)]));
    return { file: zip(oneMutated(files, draw)) };
  },
  gzip: (draw) => ({ file: mutated(gzipSync(oneOf([...TABLES, tar(LINKED)], draw)), draw) }),
  npy: (draw) => ({ file: mutated(oneOf(ARRAYS, draw), draw), spec: { label: 'last' } }),
  npz: (draw) => ({ file: zip(oneMutated({ 'x.npy': oneOf(ARRAYS, draw), 'y.npy': oneOf(LABELS, draw) }, draw)) }),
  idx: (draw) => oneMutated({ file: idx([2, 3], SIX, oneOf([8, 11, 13, 14], draw)), labels: idx([2], [0, 1]) }, draw),
  zip: (draw) => {
    const files = oneOf<Parameters<typeof zip>[0]>([...ARCHIVED, LINKED], draw);
    return { file: mutated(zip(files, { deflate: draw(2) === 0, links: ['b/1.png', 'c'] }), draw) };
  },
  tar: (draw) => ({
    file: oneOf([mutated, mutatedTar], draw)(tar(oneOf<Parameters<typeof tar>[0]>([...ARCHIVED, LINKED], draw)), draw),
  }),
  png: (draw) => images(oneOf([mutated, mutatedPng, mutatedPng], draw)(oneOf(PNGS, draw), draw)),
  jpeg: (draw) => images(mutated(oneOf(JPEGS, draw), draw)),
  webp: (draw) => images(oneOf([mutated, overwritten], draw)(oneOf(WEBPS, draw), draw)),
  parquet: (draw) => ({
    file: oneOf([mutated, overwritten, overwritten], draw)(oneOf(PARQUET, draw), draw),
    spec: { missing: 'fill', ignore: oneOf([undefined, undefined, ['place', 'tags']], draw) },
  }),
  jsonl: (draw) => ({ file: mutated(oneOf(JSONS, draw), draw), spec: { missing: oneOf(['fill', 'drop'], draw) } }),
  xlsx: (draw) => ({ file: zip(oneMutated(workbookParts(...CALCULATED), draw)) }),
  'images with labels': (draw) => ({
    file: zip({
      'a/1.png': GREY,
      'b/2.jpg': jpeg('grey'),
      'labels.csv': mutated(Buffer.from('file,label\n1.png,x\nb/2,y\n'), draw),
    }),
    spec: { label: '2', shape: [1 + draw(5), 1 + draw(5), 3] },
  }),
} satisfies Record<string, (draw: Draw) => Input>;

export type Format = keyof typeof MAKERS;
export const FORMATS = Object.keys(MAKERS) as readonly Format[];

/** A changed file. Format and seed determine it. */
export function randomFile(format: Format, seed: number): Input {
  let drawn = 0;
  const draw: Draw = (below) =>
    createHash('sha256').update(`${format} ${seed} ${drawn++}`).digest().readUInt32BE() % below;
  return MAKERS[format](draw);
}
