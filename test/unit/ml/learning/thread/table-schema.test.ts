import { describe, expect, it } from 'vitest';
import { digitsSpec, engine } from '../fleet.ts';

/** Pets whose kind follows from their colour; sizes are large numbers. */
const rowOf = (i: number) => (i % 2 === 0 ? `red,${1_700_000_000 + i},dog` : `blue,${1_700_000_000 + i},cat`);
const PETS = Buffer.from(`colour,born,kind\n${Array.from({ length: 80 }, (_, i) => rowOf(i)).join('\n')}\n`);
const data = {
  source: { configMap: { name: 'pets', key: 'pets.csv' } },
  classes: 2,
  scale: undefined,
  split: { testRows: 20 },
};

describe('a model of a table with names', () => {
  it("learns from a validator's own table with another order of columns, and predicts for rows with column names", async () => {
    const own = Buffer.from(`kind;BORN;colour\n${'Dog;1700000010;red\ncat;1700000011;blue\n'.repeat(30)}`);
    const one = await engine({ spec: digitsSpec({ data: { ...data, partition: 'own' } }), data: PETS, ownData: own });
    for (let i = 0; i < 60; i++) one.update();
    expect(one.evaluate().accuracy).toBe(1);
    const [red, blue] = one.predict([{ born: 1_700_000_020, colour: 'red' }, ['blue', 1_700_000_020]]);
    expect(one.input.schema?.classes).toEqual(['cat', 'dog']);
    expect([red![1]! > 0.9, blue![0]! > 0.9]).toEqual([true, true]);
    // On the scale of the file, for those who know nothing of the schema.
    expect(one.input.scaling.offset?.at(-1)).toBeCloseTo(1_700_000_040, -2);
    one.dispose();
  });

  it('says what it subtracts from large numbers without names', async () => {
    const file = Buffer.from(Array.from({ length: 80 }, (_, i) => `${1_700_000_000 + i},${i % 2}`).join('\n'));
    const one = await engine({ spec: digitsSpec({ data }), data: file });
    expect(one.input.schema?.columns).toEqual([{ kind: 'number', origin: 1_700_000_040 }]);
    one.dispose();
  });

  // A request gets this far only if it allows unknown values. ml/serving/rows.test.ts has the refusal.
  it('counts an unknown category as none of the known ones', async () => {
    const one = await engine({ spec: digitsSpec({ data }), data: PETS });
    for (let i = 0; i < 5; i++) one.update();
    const [blue, green, pink, red] = one.predict(
      ['blue', 'green', 'pink', 'red'].map((colour) => [colour, 1_700_000_040]),
    );
    expect(green).toEqual(pink);
    expect([blue![1]! < green![1]!, green![1]! < red![1]!]).toEqual([true, true]);
    one.dispose();
  });

  it.each<[string, object | readonly unknown[], RegExp]>([
    ['a column that is missing', { colour: 'red' }, /Instance 0 has no value for "born"/],
    [
      'one that is unknown',
      { colour: 'red', born: 1, size: 3 },
      /has a value for "size", which is not a column of model digits/,
    ],
    ['no value', ['red', null], /null for "born", which must be a number/],
    ['too few values', ['red'], /has 1 values; model digits takes 2 values/],
  ])('names %s', async (_, instance, says) => {
    const one = await engine({ spec: digitsSpec({ data }), data: PETS });
    expect(() => one.predict([instance as Readonly<Record<string, string>>])).toThrow(says);
    one.dispose();
  });
});
