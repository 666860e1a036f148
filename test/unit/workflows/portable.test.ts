/** What `make up`, `make down` and `make test` can reach has to run on macOS, which has bash 3.2 and the programs of BSD. */
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { isQuick } from '../../parts/select.ts';
import { files, importsOf, read, sources } from '../imports.ts';

const SELF = 'test/unit/workflows/portable.test.ts';

/** A program at the start of a command, followed by one of these flags. */
const command = (program: string, flags = ''): RegExp =>
  new RegExp(
    `(?:^|[|&;({!]|\\b(?:then|do|else|if|while|until|exec|sudo|xargs)\\s)\\s*(?:\\w+=[^\\s(]*\\s+)*(?:${program})` +
      (flags === '' ? '(?=[\\s)]|$)' : `\\s(?:[^|;&]*\\s)?(?:${flags})`),
  );

/** What macOS lacks, each with a line that has it. */
const LACKING: Readonly<Record<string, readonly [RegExp, string]>> = {
  'a builtin of bash 4': [command('mapfile|readarray|coproc'), 'mapfile -t lines < file'],
  'a declaration of bash 4': [command('declare|local|typeset', '-[a-z]*[Aglnu]'), 'local -A seen'],
  'a variable of bash 4': [/\$\{?(BASHPID|EPOCHSECONDS|EPOCHREALTIME|SRANDOM)\b/, 'kill $BASHPID'],
  'an expansion of bash 4': [/\$\{\w+(\[[^\]]*\])?([,^]|@[A-Za-z]\})|\$\{\w+\[-\d|\$\{\w+:\d*: ?-\d/, `echo \${a,,}`],
  'an operator of bash 4': [/\|&|&>>|;;?&(\s|$)|\[\[ (! )?-v |\s\{\w+\}[<>]/, 'make |& tee log'],
  'an option of bash 4': [/\b(wait -[nfp]|globstar|lastpipe|inherit_errexit)\b|%\([^)]*\)T/, 'wait -n'],
  'a program of Linux': [
    command('nproc|timeout|tac|realpath|setsid|flock|stdbuf|shuf|numfmt|getent|sha256sum|md5sum|unshare|ss|ip'),
    'jobs=$(nproc)',
  ],
  "a flag of GNU's sed": [command('sed', '-[a-zA-Z]*[iuzr]\\b'), 'sed -i s/a/b/ file'],
  "a flag of GNU's grep": [command('grep', '-[a-zA-Z]*P'), 'grep -oP x'],
  "a flag of GNU's xargs": [/\bxargs (-[0-9a-z]+ )*-0?[rda]\b/, 'ls | xargs -r rm'],
  "a flag of GNU's find": [command('find', '-printf|-regextype|-executable'), 'find . -printf %p'],
  "a flag of GNU's date": [command('date', '-[dI]|\\S*%\\d?N'), 'date +%s%N'],
  "a flag of GNU's stat": [command('stat', '-c'), 'stat -c %s file'],
  "a flag of GNU's readlink": [command('readlink', '-[efm]'), 'readlink -f file'],
  "a flag of GNU's du": [command('du', '-[a-z]*b'), 'du -sb folder'],
  "a flag of GNU's base64": [command('base64', '-w'), 'base64 -w0 file'],
  "a flag of GNU's head": [command('head', '-[nc] ?-\\d'), 'head -n -1'],
  "a flag of GNU's cp, mv, ln or install": [command('cp|mv|ln|install', '-[a-zA-Z]*[TtD]\\b'), 'mv -T a b'],
  "a flag of GNU's tar": [command('tar', '--(sort|transform|wildcards|mtime|owner|group)'), 'tar --sort=name -c .'],
  'paste without a file': [/\bpaste -\w+( '[^']*')?\s*([|)]|$)/, "$(ls | paste -sd ' ')"],
  'a long flag of GNU': [
    command('cat|chmod|cp|cut|date|df|du|head|ln|ls|mkdir|mktemp|mv|ps|rm|sed|stat|tail|touch|tr|wc|xargs', '--[a-z]'),
    'tail -f --pid=1 log',
  ],
};

/** Scripts that run only on Linux. The first step of each needs root on Debian. */
const FOR_LINUX = /^tools\/airgap\/(?!programs\.sh)/;

/** Lines that macOS does not get to, or survives, with the reason. */
const EXCUSED: readonly (readonly [file: string, part: string, why: string])[] = [
  ['tools/lib.sh', 'flock -n', 'perl stands in for it'],
  ['tools/lib.sh', 'sha256=(sha256sum)', 'shasum stands in for it'],
  ['tools/docker.sh', 'exec setsid dockerd', 'a daemon is started only on Linux'],
  ['src/cli/systemd/account.ts', 'getent', 'systemd is part of Linux'],
  ['test/scenario/nat.ts', 'unshare', 'it tries whether the program is there'],
];

const withoutComments = (text: string): string => text.replace(/^\s*(#|\/\/|\/?\*).*$/gm, '');

/** These files, and all that they lead to. */
function closure(first: readonly string[], next: (file: string) => readonly string[]): readonly string[] {
  const reached = new Set(first);
  for (const file of reached) for (const other of next(file)) reached.add(other);
  return [...reached];
}

const matchesOf = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, one = '']) => one);

const quickCode = closure(files.filter(isQuick), (file) =>
  importsOf(file, read(file)).flatMap(({ to }) => (to.startsWith('src/') ? [] : [to])),
).filter((file) => file !== SELF && file !== 'test/parts/table.ts');
const code = new Map([...sources, ...quickCode].map((file) => [file, read(file)]));

const recipes = matchesOf(read('Makefile'), /^(?:up|down|test):.*\n((?:\t.*\n)+)/gm).join('');
const started = [
  'murmur',
  ...matchesOf(recipes, /(tools\/[\w/-]+\.sh)/g),
  ...[...code.values()].flatMap((text) => [
    ...matchesOf(text, /(tools\/[\w/-]+\.sh)'/g),
    ...matchesOf(text, /\bscript\('([\w-]+)'/g).map((name) => `tools/${name}.sh`),
  ]),
];
const scripts = closure(started, (file) => {
  const text = FOR_LINUX.test(file) ? '' : withoutComments(read(file));
  return [
    ...matchesOf(text, /(?:\$TOOLS|\/tools)\/([\w/-]+\.sh)/g).map((name) => `tools/${name}`),
    ...matchesOf(text, /^source "\$\(dirname .*\)\/(.*)"$/gm).map((name) => join(dirname(file), name)),
  ];
}).filter((file) => !FOR_LINUX.test(file));

/** The commands that TypeScript starts by a literal name, as lines of a shell. */
const spawnedBy = (text: string): readonly string[] =>
  matchesOf(text, /\b(?:spawn|spawnSync|execFile\)?|execFileSync|tool|tryTool)\(\s*(\[?'.*)/g).map((call) =>
    matchesOf(call, /'([^']*)'/g).join(' '),
  );

const lacksOf = (line: string): readonly string[] =>
  Object.entries(LACKING).flatMap(([what, [pattern]]) => (pattern.test(line) ? [what] : []));

const problemsOf = (file: string, lines: readonly string[]): readonly string[] =>
  lines
    .filter((line) => !EXCUSED.some(([where, part]) => where === file && line.includes(part)))
    .flatMap((line) => lacksOf(line).map((what) => `${file} has ${what}: ${line.trim()}`));

describe('what make up, make down and make test can reach', () => {
  it('is found through make, the sources, the quick tests and other scripts', () => {
    const some = ['up', 'suites', 'image', 'cluster', 'compile', 'release'].map((name) => `tools/${name}.sh`);
    expect(scripts).toEqual(expect.arrayContaining(some));
    expect(scripts).not.toContain('tools/test-part.sh');
    expect(spawnedBy(read('src/embedded/kubelet/system-process.ts'))).toEqual([expect.stringMatching(/^ps -o /)]);
  });

  it('has no script that needs more than macOS has', () => {
    expect(scripts.flatMap((file) => problemsOf(file, withoutComments(read(file)).split('\n')))).toEqual([]);
  });

  it('starts no command that needs more than macOS has', () => {
    expect([...code].flatMap(([file, text]) => problemsOf(file, spawnedBy(text)))).toEqual([]);
  });

  it('has every line that is excused', () => {
    expect(EXCUSED.filter(([file, part]) => !read(file).includes(part))).toEqual([]);
  });
});

it.each(Object.entries(LACKING))('notices %s', (what, [, line]) => {
  expect(lacksOf(line)).toEqual([what]);
});
