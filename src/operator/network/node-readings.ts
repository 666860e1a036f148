/** Tells all pods of a network how its ValidatorNodes write their own files, so that each applies the site's mapping. Pure. */
import { type ModelSpec, ownFileOf } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { NetworkNode } from './members.ts';

export function nodeReadingsOf(
  { data, code }: ModelSpec,
  all: readonly Pick<NetworkNode, 'node'>[],
): Pick<CharterModel, 'nodeReadings'> {
  if (data?.partition !== 'own' || code !== undefined) return {};
  const readings = all
    .flatMap(({ node: { metadata, spec } }) => {
      if (spec.data === undefined || ownFileOf(data, metadata.name) !== undefined) return [];
      const { label, dialect, mapping } = spec.data;
      return [{ node: metadata.name, reading: defined({ label, dialect, mapping }) }];
    })
    .sort((a, b) => (a.node < b.node ? -1 : 1));
  const own = [...(data.ownFiles ?? []), ...readings.map(({ reading }) => reading)];
  if (readings.length === 0 || own.every(({ mapping, dialect }) => (mapping ?? dialect) === undefined)) return {};
  const alike = Map.groupBy(readings, ({ reading }) => JSON.stringify(reading));
  return {
    nodeReadings: [...alike.values()].map((same) => ({ ...same[0]?.reading, nodes: same.map(({ node }) => node) })),
  };
}
