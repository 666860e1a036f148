/** Finds the features and classes of a model in an earlier one, which was trained on another export. Pure. */
import { featureNamesOf } from '../../data/index.ts';
import type { ModelDescription } from './description.ts';

interface Named {
  readonly key: string;
  readonly role?: string;
}

export const classNamesOf = ({ schema, classes }: ModelDescription): readonly string[] =>
  schema?.classes ?? [...Array(classes).keys()].map(String);

/** Empty if the model has no columns. */
export function namedFeaturesOf(model: ModelDescription): readonly (Named & { readonly column: string })[] {
  const classes = classNamesOf(model);
  return (model.schema?.columns ?? []).flatMap((column, i) =>
    featureNamesOf(column, classes).map(({ role, name }) => ({
      key: JSON.stringify([column.name ?? i, role, name]),
      role,
      column: column.name ?? String(i),
    })),
  );
}

/** The earlier index of each feature; undefined for one that must start anew. */
export function earlierFeaturesOf(from: ModelDescription, to: ModelDescription): readonly (number | undefined)[] {
  const [before, now] = [namedFeaturesOf(from), namedFeaturesOf(to)];
  const [earlierColumns, columns] = [before, now].map((features) => new Set(features.map(({ column }) => column)));
  const places = placesOf(before, now, Math.max(from.columns, to.columns)).slice(0, to.columns);
  return places.map((place, i) => {
    if (place === undefined) return undefined;
    const [was = '', is = ''] = [before[place]?.column, now[i]?.column];
    // A category or a column can be renamed, but no feature moves to another column.
    return was !== is && (columns?.has(was) || earlierColumns?.has(is)) ? undefined : place;
  });
}

/** The earlier index of each class, for models with the same number of them. */
export function earlierClassesOf(from: ModelDescription, to: ModelDescription, length: number): readonly number[] {
  const named = ({ schema }: ModelDescription): Named[] => (schema?.classes ?? []).map((key) => ({ key }));
  return placesOf(named(from), named(to), length).map((place, i) => place ?? i);
}

/** The earlier index of each key. New keys take the places of their role that are left, in their order, so renaming changes nothing. */
function placesOf(before: readonly Named[], now: readonly Named[], length: number): (number | undefined)[] {
  const roleOf = (one: Named | undefined): string => one?.role ?? 'value';
  const places = new Map(before.map(({ key }, i) => [key, i]));
  const found = Array.from({ length }, (_, i) => places.get(now[i]?.key ?? ''));
  const taken = new Set(found);
  const free = [...found.keys()].filter((i) => !taken.has(i));
  const left = new Map([...Map.groupBy(free, (i) => roleOf(before[i]))].map(([role, all]) => [role, all.values()]));
  return found.map((place, i) => place ?? left.get(roleOf(now[i]))?.next().value);
}
