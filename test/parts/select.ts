/** Reads the table of parts: which part a test file belongs to, and which parts a change touches. */
import { matchesGlob } from 'node:path';
import { importsOf } from '../unit/imports.ts';
import { CI_PART, PARTS, QUICK } from './table.ts';

/** The files of a checkout, as paths from its root. */
export interface Checkout {
  readonly files: readonly string[];
  readonly read: (file: string) => string;
}

export const isTestFile = (file: string): boolean => /^test\/.*\.test\.ts$/.test(file);

export const matches = (file: string, pattern: string): boolean => matchesGlob(file, `test/${pattern}.test.ts`);

export const isQuick = (file: string): boolean =>
  !/\.(medium|long)\.test\.ts$/.test(file) && QUICK.some((pattern) => matches(file, pattern));

/** Undefined for a quick test, and for a file that no command would run. */
export function partOf(file: string): string | undefined {
  if (isQuick(file)) return undefined;
  return Object.entries(PARTS).find(([, { tests }]) => tests.some((pattern) => matches(file, pattern)))?.[0];
}

export const testsOf = (part: string, files: readonly string[]): readonly string[] =>
  files.filter((file) => isTestFile(file) && partOf(file) === part);

export const isWithin = (file: string, place: string): boolean => file === place || file.startsWith(`${place}/`);

/** The test files of a part, and the code outside of src/ that they import, directly or not. */
function testCodeOf(part: string, { files, read }: Checkout): readonly string[] {
  const reached = new Set(testsOf(part, files));
  for (const file of reached) {
    for (const { to } of importsOf(file, read(file))) if (!isWithin(to, 'src')) reached.add(to);
  }
  return [...reached];
}

/**
 * The parts that test one of the changed files, each with the first such file. The part of CI is left out, since it runs anyway.
 * A part tests its sources, its test code, and the files that this code names, such as a guide whose commands it runs.
 */
export function partsTouchedBy(changed: readonly string[], checkout: Checkout): ReadonlyMap<string, string> {
  const touched = new Map<string, string>();
  for (const [part, { sources }] of Object.entries(PARTS)) {
    if (part === CI_PART) continue;
    const code = testCodeOf(part, checkout);
    const texts = code.map(checkout.read);
    const isTested = (file: string): boolean => {
      if (sources.some((place) => isWithin(file, place)) || code.includes(file)) return true;
      // Tests import index.ts of most modules, so a name in their text says nothing about src/.
      return !isWithin(file, 'src') && texts.some((text) => text.includes(file));
    };
    const first = changed.find(isTested);
    if (first !== undefined) touched.set(part, first);
  }
  return touched;
}
