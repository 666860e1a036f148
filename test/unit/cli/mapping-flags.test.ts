import { execFileSync } from 'node:child_process';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Mapping } from '../../../src/api/index.ts';
import { mappingWords } from '../../../src/cli/data/mapping.ts';
import { defined } from '../../../src/lib/base/index.ts';
import { mappingOfArguments, typed } from './mapping-words.ts';

const name = fc
  .string({ unit: fc.constantFrom(...'ab0-,:=\\ \'"$*ü'), minLength: 1, maxLength: 6 })
  .filter((text) => text === text.trim());
const names = (minLength: number) => fc.uniqueArray(name, { minLength, maxLength: 6 }).map((all) => all.toSorted());

/** Mappings in the form that flags give them. */
const mappings = fc
  .record({ header: fc.option(names(1), { nil: undefined }), columns: names(1), cells: names(4), kinds: fc.nat() })
  .map(({ header, columns, cells: [missing = '', to = '', ...from], kinds }): Mapping => {
    const columnOf = (name: string, at: number) =>
      [
        { name, absent: true },
        { name, from: `${name}=mine`, factor: '0.25' },
        { name, unknown: [missing], values: [{ from, to }] },
      ][(kinds + at) % 3]!;
    return defined({ header, columns: columns.map(columnOf) });
  });

it('the words of a mapping give the same mapping, in any signs', () => {
  fc.assert(fc.property(mappings, (mapping) => void expect(typed(mappingWords(mapping).join(' '))).toEqual(mapping)));
});

it('a shell passes these words on unchanged', () => {
  for (const mapping of fc.sample(mappings, 10)) {
    const printed = execFileSync('sh', ['-c', `printf '%s\\n' ${mappingWords(mapping).join(' ')}`], {
      encoding: 'utf8',
    });
    expect(mappingOfArguments(printed.split('\n').slice(0, -1))).toEqual(mapping);
  }
});

it.each([
  ['--map sex:M=male', '--map sex:F=female', '--map sex:F=female --map sex:M=male'],
  ['--map y:1,2=ill', '--map y:2=well --map y:3=ill', '--map y:1,3=ill --map y:2=well'],
  ['--map y:9=ill', '--unknown y=9', '--unknown y=9'],
  ['--factor a=2 --unknown a=0', '--factor a=1', '--unknown a=0'],
  ['--rename x=a --rename z=c', '--rename x=b --rename c=c', '--rename x=b'],
  ['--absent a --factor b=2', '--rename x=a --absent b', '--rename x=a --absent b'],
  ['--header a,b --factor a=2', '--header c --header d', '--header c,d --factor a=2'],
  ['--header a,b --factor a=2', '--no-mapping --unknown b=-1,-9', '--unknown b=-1 --unknown b=-9'],
  ['--factor a=2', '--no-mapping', ''],
])('after %s, %s gives %s', (earlier, flags, result) => {
  expect(mappingWords(typed(flags, typed(earlier))).join(' ')).toBe(result);
});

it.each([
  ['--map sex=male', 'cannot be "sex=male"'],
  ["--map 'income:<=50K=low'", 'cannot be "income:<=50K=low"'],
  ['--rename a=', 'cannot be "a="'],
  ['--header a,,b', 'cannot be "a,,b"'],
  ['--factor a=0', 'factor of column a: must be a decimal number above zero'],
  ['--factor a=1,5', 'factor of column a'],
  ['--map y:1=a --map y:1=b', 'column y contradict'],
  ['--map y:1=a --unknown y=1', 'column y contradict'],
  ['--rename x=a --rename x=b', 'column b contradict'],
  ['--absent a --factor a=2', 'column a contradict'],
])('refuses %s', (flags, says) => {
  expect(() => typed(flags)).toThrow(says);
});
