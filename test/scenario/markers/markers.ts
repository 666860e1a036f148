/** A table with texts and numbers that belong to single people, and the search for them in bytes of any format. */
import { gunzipSync } from 'node:zlib';
import { seeded } from '../../../src/lib/base/index.ts';

const TEXTS = {
  'the id of a patient': 'Zyxpat',
  'a rare category': 'Wexlerford',
  'a word of free text': 'Vorzhikov',
  'an ignored cell': 'Quillfeather',
  'a malformed cell': 'Jabberwock',
  'a cell of a request': 'Snarkhunter',
} as const;
export const { 'a malformed cell': MALFORMED, 'a cell of a request': REQUESTED } = TEXTS;

const FIRST_RECORD = 9_137_400;
const MAX_PATIENTS = 200;
/** A float32 holds them exactly, and no text has their bytes. */
const EXTREMES = [73_402_912, -61_857_432] as const;

export const HEADER = 'patient,record,age,weight,town,note,contact,ill';

/** Three visits of each patient. The rows from 40 on have what only one or two people have. */
export function markedTable(patients: number, seed: number, { isMalformed = false } = {}): string {
  const random = seeded(seed);
  const pick = <T>(of: readonly T[]): T => of[Math.floor(random() * of.length)]!;
  const rows = Array.from({ length: Math.min(patients, MAX_PATIENTS) }, (_, patient) => {
    const age = 30 + Math.floor(50 * random());
    const ill = age + 30 * random() > 70 ? 'yes' : 'no';
    const town = patient === 14 ? TEXTS['a rare category'] : pick(['north', 'east', 'west']);
    return [0, 1, 2].map((visit) => {
      const words = Array.from({ length: 7 }, () => pick('cough pain fever tired well since days and no'.split(' ')));
      return [
        `${TEXTS['the id of a patient']}-${patient}`,
        FIRST_RECORD + patient,
        isMalformed && patient === 20 && visit === 0 ? `${MALFORMED} HIV positive` : age,
        (visit === 0 && EXTREMES[patient - 15]) || 60 + Math.floor(400 * random()) / 10,
        town,
        [...words, ...(patient === 17 ? [TEXTS['a word of free text']] : [])].join(' '),
        `${TEXTS['an ignored cell']}${patient % 3}`,
        ill,
      ].join();
    });
  });
  return `${[HEADER, ...rows.flat()].join('\n')}\n`;
}

function written(length: number, write: (bytes: Buffer) => unknown): Buffer {
  const bytes = Buffer.alloc(length);
  write(bytes);
  return bytes;
}

/** Five bytes or more, which megabytes of weights do not have by chance: float64, and the float32 and the integer of CBOR. */
const encodingsOf = (value: number): readonly Buffer[] => [
  written(8, (bytes) => bytes.writeDoubleLE(value)),
  written(8, (bytes) => bytes.writeDoubleBE(value)),
  written(5, (bytes) => bytes.writeFloatBE(value, bytes.writeUInt8(0xfa))),
  written(5, (bytes) => bytes.writeUInt32BE(value < 0 ? -1 - value : value, bytes.writeUInt8(value < 0 ? 0x3a : 0x1a))),
];

const NUMBERS = {
  'an extreme number': EXTREMES,
  'the number of a record': Array.from({ length: MAX_PATIENTS }, (_, patient) => FIRST_RECORD + patient),
};
const SOUGHT = Object.entries(NUMBERS).map(([what, values]) => ({
  what,
  text: new RegExp(`(?<![\\d.])(?:${values.map(Math.abs).join('|')})(?!\\d)`),
  bytes: values.flatMap(encodingsOf),
}));
/** Four bytes occur by chance in more than this. */
const MAX_FLOAT32_SEARCH = 256 * 1024;

/** The bytes, and what they hold in gzip or base64. */
function layersOf(bytes: Buffer): readonly Buffer[] {
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) return layersOf(gunzipSync(bytes));
  const runs = bytes.toString('latin1').match(/[\w+/-]{80,}/g) ?? [];
  return [bytes, ...runs.flatMap((run) => layersOf(Buffer.from(run, 'base64')))];
}

/** Which markers the content has, each with the text around it. */
export function markersIn(content: Uint8Array | string): readonly string[] {
  return layersOf(Buffer.from(content)).flatMap((bytes) => {
    const text = bytes.toString('latin1');
    const lower = text.toLowerCase();
    const found = (what: string, at: number): readonly string[] =>
      at < 0 ? [] : [`${what}: ${JSON.stringify(text.slice(Math.max(0, at - 100), at + 40))}`];
    const firstOf = (patterns: readonly Buffer[]): number =>
      patterns.reduce((at, one) => (at < 0 ? bytes.indexOf(one) : at), -1);
    const floats =
      bytes.length > MAX_FLOAT32_SEARCH ? [] : EXTREMES.map((one) => written(4, (to) => to.writeFloatLE(one)));
    return [
      ...Object.entries(TEXTS).flatMap(([what, marker]) => found(what, lower.indexOf(marker.toLowerCase()))),
      ...SOUGHT.flatMap(({ what, ...as }) => found(what, Math.max(text.search(as.text), firstOf(as.bytes)))),
      ...found('an extreme number', firstOf(floats)),
    ];
  });
}
