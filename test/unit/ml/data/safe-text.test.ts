import { readFileSync } from 'node:fs';
import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import { shownPath } from '../../../../src/ml/data/files/shown-path.ts';
import { DataError, fromData, HIDDEN, hideData, notData, safe } from '../../../../src/ml/data/index.ts';
import { withoutData } from '../../../../src/ml/data/safe-text.ts';
import { MARKER, QUOTING } from './quoting-files.ts';

describe('what a reader says', () => {
  it.each(Object.entries(QUOTING))('about %s quotes it for its owner, and not in a validator', async (_, read) => {
    const shown = await read();
    expect(JSON.stringify(shown)).toMatch(MARKER);
    using _hidden = hideData();
    const hidden = await read();
    expect(JSON.stringify(hidden)).not.toMatch(MARKER);
    expect([hidden.reason, hidden.texts.length]).toEqual([shown.reason, shown.texts.length]);
  });

  it('in a validator names the row and the column', async () => {
    using _ = hideData();
    const [sure] = (await QUOTING['a text among numbers']!()).texts;
    expect(sure).toMatch(/^Row 62 of train.bin has \[hidden\] in column 1 \(age\), which must be a number/);
    const [guessed] = (await QUOTING['such a header above a faulty cell']!()).texts;
    expect(guessed).toMatch(/^Row 62 of train.bin has \[hidden\] in column 1, which must be a number/);
  });
});

describe('a message', () => {
  it('compiles only if the origin of each string is stated', () => {
    const cell: string = 'Jane';
    // @ts-expect-error
    safe`Row ${1} has ${cell}.`;
    // @ts-expect-error
    safe`Row ${1} has ${`"${cell}"`}.`;
    // @ts-expect-error
    new DataError('DataMalformed', `Row 1 has ${cell}.`);
    using _ = hideData();
    expect(safe`Row ${1} of ${notData('a.csv')} has ${fromData(cell)} and ${1.5}.`).toBe(
      `Row 1 of a.csv has ${HIDDEN} and ${HIDDEN}.`,
    );
  });

  it('keeps usual names of files, and the ending of others', () => {
    using _ = hideData();
    const paths = ['data/train.csv', 'test.jsonl.gz', 'train/4711.png', 'Jane.Doe', 'Jane/test.csv'];
    expect(paths.map(shownPath)).toEqual(['data/train.csv', 'test.jsonl.gz', `${HIDDEN}.png`, HIDDEN, `${HIDDEN}.csv`]);
  });
});

it.each([
  [() => JSON.parse('{"name": Jane}'), SyntaxError, undefined],
  [() => BigInt('Jane'), SyntaxError, undefined],
  [() => readFileSync('/nowhere/Jane.png'), Error, 'ENOENT'],
])('the error of a library keeps its class and code, and loses what it quotes: %s', async (fail, kind, code) => {
  const error = await (async () => fail())().catch((thrown: unknown) => thrown);
  expect(withoutData(error)).toBe(error);
  using _ = hideData();
  const hidden = withoutData(error) as { code?: string };
  expect(inspect(hidden)).not.toMatch(MARKER);
  expect([hidden.constructor, hidden.code]).toEqual([kind, code]);
});
