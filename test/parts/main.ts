/** Answers the questions that tools/test-part.sh and tools/test-parts.sh have about the table of parts. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { files, read, root } from '../unit/imports.ts';
import { partsTouchedBy, testsOf } from './select.ts';
import { CI_PART, PARTS, type Part } from './table.ts';

const USAGE = `node test/parts/main.ts COMMAND
  list            describes the parts
  names           prints the parts that CI does not run
  tests PART      prints the test files of a part
  forge PART      prints the profile with which a part tests the contracts, if it does
  changed [BASE]  prints the parts that the changes since BASE touch, also those that are not committed`;

function fail(message: string): never {
  console.error(message);
  process.exit(2);
}

const described = (): readonly string[] =>
  Object.entries(PARTS).map(([name, { about }]) => `  ${name.padEnd(12)}${about}`);

function partNamed(name = ''): Part {
  const part = Object.hasOwn(PARTS, name) ? PARTS[name] : undefined;
  return part ?? fail([`There is no part "${name}". Choose one of these:`, ...described()].join('\n'));
}

/** @returns the entries that git prints, or undefined if it fails */
function git(...words: readonly string[]): readonly string[] | undefined {
  const { status, stdout } = spawnSync('git', words, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 26 });
  return status === 0 ? stdout.split(/[\0\n]/).filter((entry) => entry !== '') : undefined;
}

function changedParts(given: string | undefined): readonly string[] {
  const base = given || (git('rev-parse', '--verify', 'origin/main') ? 'origin/main' : 'HEAD');
  const [fork] =
    git('merge-base', '--end-of-options', base, 'HEAD') ??
    fail(`BASE=${base} is no commit of this history. Name a branch or a commit, such as BASE=HEAD~3.`);
  const changed = [
    // Without renames, a moved file counts at its old place too.
    ...(git('diff', '--name-only', '--no-renames', '-z', String(fork)) ?? fail(`git cannot compare with ${base}.`)),
    ...(git('ls-files', '--others', '--exclude-standard', '-z') ?? []),
  ];
  const touched = partsTouchedBy(changed, { files, read });
  console.error(`Files changed since ${base}: ${changed.length}. Parts that they touch: ${touched.size}.`);
  for (const [part, file] of touched) console.error(`  ${part.padEnd(12)}${file}`);
  return [...touched.keys()];
}

function answer(command: string | undefined, argument: string | undefined): readonly string[] {
  switch (command) {
    case 'list':
      return described();
    case 'names':
      return Object.keys(PARTS).filter((name) => name !== CI_PART);
    case 'tests':
      partNamed(argument);
      // Git still lists a file whose deletion is not staged.
      return testsOf(String(argument), files).filter((file) => existsSync(`${root}/${file}`));
    case 'forge':
      return [partNamed(argument).forgeProfile ?? ''];
    case 'changed':
      return changedParts(argument);
    default:
      return fail(USAGE);
  }
}

for (const line of answer(process.argv[2], process.argv[3])) console.log(line);
