/** Finds the files for training, validation and testing in a folder or an archive. */

import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { mayBeTable, trainingTables } from '../files/archived-table.ts';
import { shownPath } from '../files/shown-path.ts';
import { splitTableIn } from '../files/table-companions.ts';
import type { GivenSet } from '../given-split.ts';
import type { ImageSource } from '../images/image-files.ts';
import { listed, listedInFull } from '../names.ts';
import { concat, fromData, joined, type SafeText, safe } from '../safe-text.ts';
import { shownName } from '../typed/typed-table.ts';
import { partsAmong } from './find-parts.ts';
import { type TableParts, tablePartsIn } from './table-parts.ts';

/** Training comes first, so that its files give the order of the columns. */
const SET_NAMES: readonly (readonly [GivenSet, RegExp])[] = [
  ['train', /(^|[^a-z])train(ing)?([^a-z]|$)/i],
  ['validation', /(^|[^a-z])(val|valid|validation|dev)([^a-z]|$)/i],
  ['test', /(^|[^a-z])test(ing)?([^a-z]|$)/i],
];
/** A folder such as `split=test` names a set. Others, such as `mode=test`, are values of a column. */
const SET_PARTITION = /^(split|set|subset)=/i;

/** The set that the name of a file stands for, or else its nearest folder that names one: `test.csv`, `val/part-0.parquet`. */
export function givenSetOf(path: string): GivenSet | undefined {
  for (const name of path.split('/').reverse()) {
    if (name.includes('=') && !SET_PARTITION.test(name)) continue;
    const [first, second] = SET_NAMES.filter(([, pattern]) => pattern.test(name));
    if (first !== undefined) return second === undefined ? first[0] : undefined;
  }
  return undefined;
}

export const noGivenSets = (name: SafeText): DataError =>
  new DataError(
    'DataMalformed',
    concat(
      safe`data.split.given needs a folder or an archive with tables such as train.csv and test.csv, or with images in folders such as train/cat and test/cat, but ${name} is none. `,
      'In a bucket or on a hub, the files must be in one archive.',
    ),
  );

/** The parts of all sets. Undefined unless there are tables both for training and for testing. @throws DataError */
export async function givenPartsIn(
  source: ImageSource,
  mayBeImages: boolean,
  context: ReadContext,
): Promise<TableParts | undefined> {
  let tables: readonly string[] = [];
  const remember = (all: readonly string[]): readonly string[] => {
    tables = all;
    return all;
  };
  const all = await tablePartsIn(source, { mayBeImages, collect: mayBeTable, choose: remember }, context);
  const inSet = (set: GivenSet) => trainingTables(tables.filter((path) => givenSetOf(path) === set));
  if (inSet('train').length === 0 || inSet('test').length === 0 || splitTableIn(tables) !== undefined) return undefined;

  const sets: { readonly set: GivenSet; readonly paths: readonly string[]; readonly parts: TableParts | undefined }[] =
    [];
  for (const [set] of SET_NAMES) {
    const paths = inSet(set);
    if (paths.length === 0) continue;
    if (partsAmong(paths, source.name).length === 0) {
      const message = safe`${source.name} has several tables for the ${set} rows: ${fromData(listed(paths.map(shownName)))}. Keep only one of them.`;
      throw new DataError('DataMalformed', message);
    }
    sets.push({ set, paths, parts: await tablePartsIn(source, { collect: mayBeTable, choose: () => paths }, context) });
  }
  const used = new Set(sets.flatMap(({ paths }) => paths));
  const unused = [...tables.filter((path) => !used.has(path)), ...(all?.unused ?? [])];
  const origins = sets.map(({ set, paths }) => safe`${set} rows from ${listed(paths.map(shownPath), 80)}`);
  return {
    name: source.name,
    notes: [
      safe`The sets are as given: ${joined(origins, '; ')}.${unused.length === 0 ? '' : safe` Not used: ${fromData(listedInFull(unused))}.`}`,
    ],
    unused,
    async *each() {
      for (const { set, parts } of sets) {
        for await (const part of parts?.each() ?? []) {
          // As a column, the set would be a feature.
          const path = part.path.split('/').filter((name) => !SET_PARTITION.test(name));
          yield { ...part, set, path: path.join('/') };
        }
      }
    },
  };
}
