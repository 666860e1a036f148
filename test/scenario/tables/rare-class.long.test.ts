/** Trains a table with a rare class, and follows each advice that the warnings of `train` print. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ClassFigures } from '../../../src/api/index.ts';
import { seeded } from '../../../src/lib/base/index.ts';
import { patient } from '../../time-limits.ts';
import { Home } from '../cluster.ts';

const timeout = patient(300_000);
const ROWS = 1500;

let home: Home;
/** The file that is trained on, and a later one. */
let [known, later] = ['', ''];
/** What the first `train` has printed. */
let printed: string;

/** Only large payments are fraud, but only one in ten of them. So no row is more likely fraud than not. */
async function writePayments(name: string, seed: number): Promise<string> {
  const random = seeded(seed);
  const lines = Array.from({ length: ROWS }, () => {
    const amount = 1000 * random();
    const isFraud = amount > 850 && random() < 0.1;
    return `${amount.toFixed(2)},${(100 * random()).toFixed(1)},${isFraud ? 'fraud' : 'ok'}\n`;
  });
  const file = join(home.folder, name);
  await writeFile(file, `amount,distance,verdict\n${lines.join('')}`);
  return file;
}

/** The words that the pattern captures in the printed text, as a shell passes them on. */
function advised(pattern: RegExp): string[] {
  expect(printed).toMatch(pattern);
  return pattern.exec(printed)![1]!.replaceAll("'", '').split(' ');
}

/** Runs `train` or `evaluate`, and returns the figures of the rare class. */
async function fraudIn(...words: readonly string[]): Promise<ClassFigures> {
  const { classes } = JSON.parse((await home.done(...words, '-o', 'json')).out) as { classes: ClassFigures[] };
  return classes.find(({ name }) => name === 'fraud')!;
}

const heldOutFrauds = (): number => Number(advised(/too few rows to judge the class "fraud" \((\d+) rows?\)/)[0]);

beforeAll(async () => {
  home = await Home.make();
  [known, later] = [await writePayments('payments.csv', 1), await writePayments('later.csv', 2)];
  printed = (await home.done('train', known, '--embedded')).out;
}, timeout);

afterAll(() => home.remove());

test('train warns that the rare class is never predicted, and has few held-out rows', () => {
  expect(printed).toContain('The model never predicts the class "fraud"');
  expect(heldOutFrauds()).toBeLessThan(10);
});

test('the advised command measures on further rows', { timeout }, async () => {
  const words = advised(/further labelled rows: \S*murmur (.+)$/m).map((word) => (word === 'NEW_FILE' ? later : word));
  expect((await fraudIn(...words)).rows).toBeGreaterThan(10);
});

test('with the advised threshold, evaluate and predict choose the rare class', { timeout }, async () => {
  const flags = advised(/give predict and evaluate (--threshold \S+)/);
  // 23 of the 1500 rows are fraud, but 9 of the 300 held-out ones.
  expect(flags).toEqual(['--threshold', 'fraud=0.015']);
  const [plain, lowered] = [
    await fraudIn('evaluate', 'payments', later),
    await fraudIn('evaluate', 'payments', later, ...flags),
  ];
  expect(plain.recall?.value).toBeLessThan(0.2);
  expect(lowered.recall?.value).toBeGreaterThan(0.5);
  const { out } = await home.done('predict', 'payments', '--file', later, '-o', 'csv', ...flags);
  expect(out.match(/^\d+,fraud,/gm)).toHaveLength(lowered.predicted);
});

test('with the advised class weights, a new Model predicts the rare class', { timeout }, async () => {
  await home.done(
    'train',
    known,
    ...advised(/train again with (--class-weights \S+) and another --name/),
    '--name',
    'weighted',
  );
  const { recall, predicted } = await fraudIn('evaluate', 'weighted', later);
  expect(recall?.value).toBeGreaterThan(0.3);
  expect(predicted).toBeLessThan(ROWS / 2);
});

test('with the advised number of test rows, more rows of the rare class are held out', { timeout }, async () => {
  const flags = advised(/train again with (--test-rows \d+) and another --name/);
  const { rows } = await fraudIn('train', known, ...flags, '--name', 'measured');
  expect(rows).toBeGreaterThan(heldOutFrauds() + 2);
});
