import { Command } from 'commander';
import type { Mapping } from '../../../src/api/index.ts';
import { mappingOf } from '../../../src/cli/data/mapping.ts';
import { withMapping } from '../../../src/cli/program/mapping-flags.ts';

const WORD = /(?:'[^']*'|\\'|[^\s'])+/g;

export const mappingOfArguments = (words: readonly string[], earlier?: Mapping): Mapping | undefined =>
  mappingOf(withMapping(new Command().exitOverride()).parse(words, { from: 'user' }).opts(), earlier);

/** The mapping that flags give if they are typed into a shell. */
export const typed = (line: string, earlier?: Mapping): Mapping | undefined =>
  mappingOfArguments(
    (line.match(WORD) ?? []).map((word) => word.replaceAll(/'([^']*)'|\\(')/g, '$1$2')),
    earlier,
  );

/** The flags in a message. */
export const flagsIn = (message: string): readonly string[] =>
  [...message.matchAll(/--(?:rename|map|factor|unknown|absent) (?:'[^']*'|\S+)/g)].map(([flag]) =>
    flag.replace(/[.,]$/, ''),
  );
