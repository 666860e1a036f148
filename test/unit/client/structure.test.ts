import { expect, it } from 'vitest';
import { imports, importsOf, moduleOf, read, sources, text } from '../imports.ts';

/** All files that one reaches. @param kept the part of a file's text in which imports count */
function reachedFrom(entry: string, kept = (code: string) => code): readonly string[] {
  const reached = new Set([entry]);
  for (const file of reached) for (const { to } of importsOf(file, kept(read(file)))) reached.add(to);
  return [...reached];
}

const loadedBy = (entry: string) =>
  reachedFrom(entry, (code) => code.replace(/^(im|ex)port type [^;]*;|import\(/gm, ''));
const isOfFeatureModule = (file: string): boolean => ['audit', 'chain', 'joint', 'settlement'].includes(moduleOf(file));

it('keeps output, flags and exit codes out of the client', () => {
  const terminal = /process\.(std|exit|argv)|console\.|'(commander|listr2|node:readline)'|exitCodes/;
  expect(sources.filter((file) => file.startsWith('src/client/') && terminal.test(read(file)))).toEqual([]);
});

it('tests a pull without the command line', () => {
  const reached = reachedFrom('test/unit/client/pull/pull-version.test.ts');
  expect(reached).toContain('src/client/pull/check-certificate.ts');
  expect(reached.filter((file) => file.startsWith('src/cli/'))).toEqual([]);
});

it('lets commands and the client import chain, joint networks and audits only in the folders of these features', () => {
  const ofFeature = /\/(chain|trial-chain|stake|govern|job|results|network|evidence)\//;
  const direct = imports.filter(
    ({ from, to }) => /^src\/(cli|client)\//.test(from) && !ofFeature.test(from) && isOfFeatureModule(to),
  );
  // `murmur key` reads and writes Ethereum's keystore files.
  expect(direct.map(text)).toEqual(['src/cli/keys/formats.ts imports src/market/chain/index.ts']);
});

it.each(['status', 'up', 'predict', 'chat'])('loads none of these features for murmur %s', (command) => {
  const loaded = loadedBy(`src/cli/commands/${command}.ts`);
  expect(loaded).toContain('src/client/cluster/connection.ts');
  expect(loaded.filter(isOfFeatureModule)).toEqual([]);
});

it('loads only errors and folders of the client for --help', () => {
  const loaded = loadedBy('src/cli/start.ts').filter((file) => file.startsWith('src/client/'));
  expect(loaded.toSorted()).toEqual(['src/client/errors.ts', 'src/client/folders.ts']);
});
