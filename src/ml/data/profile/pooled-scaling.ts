/** Scales the columns of a schema by the profiles of all owners. Every owner gets the same result from the same profiles. Pure. */
import type { DataSchema } from '../../../api/index.ts';
import { plain, rounded } from '../suggest-schema.ts';
import type { ColumnProfile, NumberProfile, Profile } from './profile.ts';

/** One owner's numbers of a column. */
interface Part extends NumberProfile {
  readonly cells: number;
}

/** A column that varies at no owner stays as it is. @param hasBins whether the model uses them */
export function withPooledScaling(schema: DataSchema, profiles: readonly Profile[], hasBins: boolean): DataSchema {
  const partsOf = (find: (profile: Profile) => ColumnProfile | undefined): readonly Part[] =>
    profiles.flatMap((profile) => {
      const { numbers, empty = 0 } = find(profile) ?? {};
      const cells = (profile.rows ?? 0) * (1 - empty / 100);
      return numbers === undefined || cells === 0 ? [] : { ...numbers, cells };
    });
  const columns = schema.columns?.map((declared, at) => {
    const { bins: _, ...column } = declared;
    const parts = column.offset === undefined ? [] : partsOf((profile) => profile.columns[at]);
    const scaling = scalingOf(parts);
    if (scaling === undefined) return declared;
    const bins = hasBins ? pooledEdges(parts).map(plain) : [];
    return { ...column, ...scaling, ...(bins.length > 1 && { bins }) };
  });
  const target = schema.target && { ...schema.target, ...scalingOf(partsOf(({ label }) => label)) };
  return { ...schema, ...(columns && { columns }), ...(target && { target }) };
}

function scalingOf(parts: readonly Part[]): ReturnType<typeof rounded> | undefined {
  const cells = parts.reduce((sum, part) => sum + part.cells, 0);
  const average = (of: (part: Part) => number): number =>
    parts.reduce((sum, part) => sum + (part.cells / cells) * of(part), 0);
  const mean = average((part) => part.mean);
  const deviation = Math.sqrt(average((part) => part.deviation ** 2 + (part.mean - mean) ** 2));
  const isConstant = parts.every((part) => part.deviation === 0 && part.mean === parts[0]?.mean);
  return isConstant ? undefined : rounded(mean, deviation);
}

/**
 * Quantiles of the owners' quantiles, as many as the largest table has. An owner without any counts only if its values lie outside, where
 * they would all fall into one bin.
 */
function pooledEdges(parts: readonly Part[]): readonly number[] {
  const length = Math.max(...parts.map(({ quantiles = [] }) => quantiles.length));
  const given = parts.flatMap(({ quantiles = [] }) => quantiles);
  const points = parts
    .filter(({ mean, quantiles }) => quantiles !== undefined || mean < Math.min(...given) || mean > Math.max(...given))
    .flatMap(({ mean, deviation, cells, quantiles = [mean - deviation, mean, mean + deviation] }) =>
      quantiles.map((value) => ({ value: Number(value.toPrecision(12)), weight: cells / quantiles.length })),
    )
    .sort((a, b) => a.value - b.value);
  const values = new Set(points.map(({ value }) => value));
  if (values.size <= length) return [...values];
  let total = 0;
  const reached = points.map(({ weight }) => {
    total += weight;
    return total;
  });
  const edges = Array.from({ length }, (_, edge) => {
    const at = reached.findIndex((sum) => sum >= ((edge + 0.5) / length) * total);
    return points.at(edge === 0 ? 0 : edge === length - 1 ? -1 : at)?.value ?? 0;
  });
  return [...new Set(edges)];
}
