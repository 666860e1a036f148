/** Gives the columns of an owner's table the names that they have in the Model. Pure. */
import type { MappedColumn, Mapping } from '../../../api/index.ts';
import { DataError } from '../errors.ts';
import { folded, listed } from '../names.ts';
import { concat, fromData, notData, type SafeText, safe } from '../safe-text.ts';
import { indexOfColumn } from '../text/column-names.ts';
import { usualWidth } from '../text/dialect.ts';
import type { HeaderSplit } from '../text/header.ts';
import { shownName } from '../typed/typed-table.ts';
import { mappingFlags } from './flags.ts';

const refused = (message: SafeText): DataError => new DataError('DataShapeMismatch', message);

const FORGET = 'To start again without the earlier flags, add --no-mapping.';

/** The name in the Model of a column of the file. */
export const modelNameOf = (mapping: Mapping | undefined, name: string): string =>
  mapping?.columns?.find(({ from }) => from !== undefined && folded(from) === folded(name))?.name ?? name;

/** The names that `--header` gives. @throws DataError if the file has a header, or another number of columns */
export function givenNames(
  file: SafeText,
  header: readonly string[],
  { names, below }: HeaderSplit,
): readonly string[] {
  if (names !== undefined) {
    throw refused(
      concat(
        safe`The mapping has --header, but ${file} has a header: ${fromData(listed(names.map(shownName)))}. If that row is a record, use `,
        safe`--dialect header=absent. Otherwise, use --rename in place of --header. ${FORGET}`,
      ),
    );
  }
  const width = usualWidth(below);
  const endsEmpty = below.every(({ cells }) => cells.slice(header.length, width).every((cell) => cell === ''));
  if (header.length <= width && endsEmpty) return header;
  throw refused(safe`${file} has ${width} columns, but --header has ${header.length} names. Give one for each column.`);
}

/** Where each column of a mapping is among `names`; -1 for those that the file need not have. @throws DataError */
export function placesOf(
  file: SafeText,
  names: readonly string[],
  columns: readonly MappedColumn[],
  mayLack: (name: string) => boolean,
): readonly number[] {
  const renamed = new Set(columns.flatMap(({ from }) => (from === undefined ? [] : indexOfColumn(names, from))));
  const others = names.map((name, at) => (renamed.has(at) ? '' : name));
  const places = columns.map((column) => {
    const { name, from, absent } = column;
    const same = indexOfColumn(others, name);
    if (absent === true) checkAbsent(column);
    const at = from === undefined ? same : indexOfColumn(names, from);
    if (at < 0 && (absent === true || mayLack(name))) return at;
    if (at < 0) {
      throw refused(
        concat(
          safe`The mapping names the column "${notData(shownName(from ?? name))}", but ${file} has only ${fromData(listed(names.map(shownName)))}. `,
          safe`If it has another name there, use ${notData(mappingFlags.rename('NAME', name))}. ${FORGET}`,
        ),
      );
    }
    if (same < 0 || same === at) return at;
    throw refused(
      concat(
        safe`The mapping has ${notData(mappingFlags.rename(from ?? '', name))}, but ${file} also has a column "${notData(shownName(name))}". `,
        safe`To set that one aside, use ${notData(mappingFlags.rename(name, `${name}_unused`))}.`,
      ),
    );
  });
  const twice = columns.find(
    ({ name }, i) =>
      columns.findIndex((other) => other.name === name) < i ||
      ((places[i] ?? -1) >= 0 && places.indexOf(places[i] ?? -1) < i),
  );
  if (twice === undefined) return places;
  throw refused(safe`The mapping has the column "${notData(shownName(twice.from ?? twice.name))}" twice. ${FORGET}`);
}

function checkAbsent({ name, from, unknown, values, factor }: MappedColumn): void {
  if ((from ?? unknown ?? values ?? factor) === undefined) return;
  throw refused(
    safe`The mapping has ${notData(mappingFlags.absent(name))}, and also says how that column is written. Remove one of both.`,
  );
}
