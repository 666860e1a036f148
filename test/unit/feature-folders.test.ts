import { describe, expect, it } from 'vitest';
import { imports, moduleOf, sources, text } from './imports.ts';

interface Process {
  readonly name: string;
  /** Folders of optional features. Everything else in the module is its core. */
  readonly features: readonly string[];
  /** Modules that only those features use. */
  readonly modules: readonly string[];
  /** The files that connect the features to the core, and those that import them. */
  readonly startup: readonly string[];
}

const processes: readonly Process[] = [
  {
    name: 'validator',
    features: [
      'audit',
      'backup',
      'code',
      'estimate',
      'evidence',
      'jobs',
      'joint',
      'pipeline',
      'privacy',
      'receipts',
      'settlement',
      'users',
      'workers',
    ],
    modules: ['audit', 'chain', 'joint', 'pipeline', 'settlement'],
    startup: ['index.ts', 'start/start.ts', 'start/services.ts'],
  },
  {
    // The stages of a pipeline are ModelShards, so placing them is a job of the core.
    name: 'operator',
    features: [
      'agreements',
      'audit',
      'chain',
      'code',
      'config-maps',
      'jobs',
      'joint',
      'kept-models',
      'policies',
      'privacy',
      'tokens',
      'workers',
    ],
    modules: ['audit', 'chain', 'joint', 'learning', 'settlement'],
    startup: ['index.ts', 'operator.ts', 'start/assembly.ts', 'start/features.ts'],
  },
];

describe.each(processes)('the $name', ({ name, features, modules, startup }) => {
  const paths = (names: readonly string[]) => names.map((one) => `src/${name}/${one}`);
  const isIn = (file: string, places: readonly string[]) => places.some((one) => `${file}/`.startsWith(`${one}/`));
  const own = imports.filter(({ from }) => isIn(from, [`src/${name}`]) && !isIn(from, paths(startup)));
  const ofCore = own.filter(({ from }) => !isIn(from, paths(features)));

  it('has the folders and files that this test names', () => {
    expect(paths([...features, ...startup]).filter((one) => !sources.some((file) => isIn(file, [one])))).toEqual([]);
  });

  it('has a core that imports no feature folder, not even a type', () => {
    expect(ofCore.filter(({ to }) => isIn(to, paths(features))).map(text)).toEqual([]);
  });

  it('has a core that imports no module of a feature', () => {
    expect(ofCore.filter(({ to }) => modules.includes(moduleOf(to))).map(text)).toEqual([]);
  });

  it('reaches no feature through its startup code', () => {
    expect(own.filter(({ to }) => isIn(to, paths(startup))).map(text)).toEqual([]);
  });
});
