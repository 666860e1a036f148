/** Made-up tables whose labels follow from empty cells, times and codes. */
import { seeded } from '../../../../../src/lib/base/index.ts';
import type { Case } from '../restore/pulled-folders.ts';

export type Row = Readonly<Record<string, string | number>>;

export const fileOf = (rows: readonly Row[]): Uint8Array =>
  Buffer.from([Object.keys(rows[0]!), ...rows.map((row) => Object.values(row))].join('\n'));

export function extended(rows: readonly Row[], task = 'classification', data: object = {}): Case {
  const split = { testRows: Math.floor(rows.length / 5) };
  return {
    file: fileOf(rows),
    task,
    architecture: { preset: 'tabular' },
    data: { missing: 'fill', columnEncoding: 'extended', split, ...data },
  };
}

/** Only whether `given` is empty decides the label. Its other cells are these values. */
export function gaps(values: readonly (string | number)[], seed = 1, length = 400): readonly Row[] {
  const random = seeded(seed);
  return Array.from({ length }, () => {
    const isEmpty = random() < 0.35;
    const given = isEmpty ? '' : values[Math.floor(random() * values.length)]!;
    return { income: Math.round(random() * 1e5), given, repaid: isEmpty ? 'no' : 'yes' };
  });
}

/** Orders come in the afternoon, and twice as many on a weekend. There are none at night. */
export function hourly(firstHour: number, length: number, zone = ''): readonly Row[] {
  const random = seeded(firstHour + 1);
  return Array.from({ length }, (_, i) => {
    const date = new Date(Date.UTC(2024, 2, 4, firstHour + i));
    const level =
      Math.max(0, Math.sin(((date.getUTCHours() - 8) * Math.PI) / 12)) * (date.getUTCDay() % 6 === 0 ? 2 : 1);
    const orders = Math.round(level * (28 + 4 * random()));
    return {
      time: date.toISOString().slice(0, 16).replace('T', ' ') + zone,
      temperature: Math.round(random() * 20),
      orders,
    };
  });
}

/** Each code has a class, which nine in ten of its rows have. */
export function products(codes: number, length: number, seed = 1, classes = 2): readonly Row[] {
  const random = seeded(seed);
  return Array.from({ length }, () => {
    const code = Math.floor(random() * codes);
    const label = (code + Number(random() < 0.1)) % classes;
    return { sku: `P${code}`, weight: Math.round(random() * 1e4), label: `class${label}` };
  });
}

const COMPLAINTS = ['broken', 'verspätet', 'сломан', '退款', '😡'];
const PRAISE = ['great', 'schön', 'спасибо', '谢谢', '👍'];

/** The label is high if the text complains and the amount is large, low if neither is so, and else medium. Most words mean nothing. */
export function tickets(length: number, seed = 1): readonly Row[] {
  const random = seeded(seed);
  const filler = (): string => `w${Math.floor(500 * random() ** 2)}`;
  return Array.from({ length }, () => {
    const [complains, amount] = [random() < 0.5, Math.round(random() * 1000)];
    const word = (complains ? COMPLAINTS : PRAISE)[Math.floor(random() * 5)]!;
    const comment = Array.from({ length: 9 }, filler).with(Math.floor(random() * 9), word);
    const label = ['low', 'medium', 'high'][Number(complains) + Number(amount > 500)]!;
    return { comment: comment.join(' '), amount, label };
  });
}
