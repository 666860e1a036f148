import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { isQuick, isTestFile, isWithin, matches, partOf, partsTouchedBy } from '../parts/select.ts';
import { CI_PART, PARTS } from '../parts/table.ts';
import { files, importsOf, read, sources } from './imports.ts';

const parts = Object.entries(PARTS);
const slowTests = new Map(
  files.filter((file) => isTestFile(file) && !isQuick(file)).map((file) => [file, partOf(file)]),
);
const testsOf = (part: string): readonly string[] =>
  [...slowTests.keys()].filter((file) => slowTests.get(file) === part);

describe('the table of parts', () => {
  it('has a command for every test file', () => {
    expect([...slowTests.keys()].filter((file) => slowTests.get(file) === undefined)).toEqual([]);
  });

  it('has a part for every source file', () => {
    const places = parts.flatMap(([, part]) => part.sources);
    expect(sources.filter((file) => !places.some((place) => isWithin(file, place)))).toEqual([]);
  });

  it.each(parts)('has no pattern or path without files in the part %s', (name, part) => {
    const own = testsOf(name);
    expect(part.tests.filter((pattern) => !own.some((file) => matches(file, pattern)))).toEqual([]);
    expect(part.sources.filter((place) => !files.some((file) => isWithin(file, place)))).toEqual([]);
  });

  it.each(parts)('gives the part %s at most one story on kind, since each deletes the fleet', (name) => {
    expect(testsOf(name).filter((file) => isWithin(file, 'test/e2e')).length).toBeLessThanOrEqual(1);
  });
});

describe('each invariant of CONTRIBUTING.md', () => {
  const invariants = [...read('CONTRIBUTING.md').matchAll(/^\| (\d+) \|.*\| (.*) \|$/gm)].map(
    ([, number, cell = '']) => ({
      number,
      named: cell.match(/(?<=`)test\/[^`]+/g) ?? [],
    }),
  );
  // The stories on kind import their tests from other files.
  const ofCiPart = testsOf(CI_PART).flatMap((file) => [file, ...importsOf(file, read(file)).map(({ to }) => to)]);
  const runsInCi = (file: string): boolean => isQuick(file) || ofCiPart.includes(file);

  it('is found by this test', () => {
    expect(invariants.length).toBeGreaterThanOrEqual(14);
  });

  it.each(invariants)('names tests that exist, of which CI runs at least one: $number', ({ named }) => {
    expect(named.filter((file) => !files.includes(file))).toEqual([]);
    expect(named.filter(runsInCi)).not.toEqual([]);
  });
});

describe('a change', () => {
  const texts: Readonly<Record<string, string>> = {
    'test/scenario/market.long.test.ts': "import './buyer.ts';",
    'test/scenario/buyer.ts': "import '../../src/ml/data/index.ts';\nreadFile('docs/market/trying.md');",
    'test/scenario/upgrade.long.test.ts': '',
  };
  const checkout = { files: Object.keys(texts), read: (file: string): string => texts[file] ?? '' };

  it.each([
    ['a source file', 'src/market/settlement/support.ts', ['market']],
    ['a source file that two parts test', 'src/validator/workers/payroll.ts', ['workers', 'learning']],
    ['a module that the tests of another part import', 'src/ml/data/index.ts', ['data']],
    ['a test', 'test/scenario/market.long.test.ts', ['market']],
    ['code that a test imports', 'test/scenario/buyer.ts', ['market']],
    ['a page that a test reads', 'docs/market/trying.md', ['market']],
    ['a page that no test reads', 'docs/market/index.md', []],
    ['a test that CI runs anyway', 'test/scenario/upgrade.long.test.ts', []],
    ['a folder whose name only begins like one in the table', 'src/ml/database/index.ts', []],
  ])('of %s, %s, touches the parts %j', (_, file, expected) => {
    expect([...partsTouchedBy([file], checkout).keys()]).toEqual(expected);
  });
});

it.each([
  [['tests', 'markt'], /^There is no part "markt".*\n {2}market +deposits/s],
  [['changed', 'no-such-branch'], /^BASE=no-such-branch is no commit of this history/],
])('the arguments %j are refused with advice', (words, message) => {
  const { status, stderr } = spawnSync(process.execPath, ['test/parts/main.ts', ...words], { encoding: 'utf8' });
  expect({ status, stderr }).toEqual({ status: 2, stderr: expect.stringMatching(message) });
});
