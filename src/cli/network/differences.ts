/** How two agreed specs differ. Pure. */
import { ModelSpec, withSettings } from '../../api/index.ts';
import { cut, deepEqual, isRecord } from '../../lib/base/index.ts';
import type { AgreedModel } from '../../network/joint/index.ts';

/** One line for each field that differs. */
export function differences(old: unknown, now: unknown, path: readonly string[] = []): string[] {
  if (deepEqual(old, now)) return [];
  if ((isRecord(old) && isRecord(now)) || (Array.isArray(old) && Array.isArray(now))) {
    const [a, b] = [new Map(Object.entries(old)), new Map(Object.entries(now))];
    return [...new Set([...a.keys(), ...b.keys()])].flatMap((key) =>
      differences(a.get(key), b.get(key), [...path, key]),
    );
  }
  const shown = (value: unknown): string => (value === undefined ? 'unset' : cut(JSON.stringify(value), 400));
  return [`${path.join('.')} was ${shown(old)}, and becomes ${shown(now)}`];
}

/** With the real settings in place of their placeholders. */
function inEffect(spec: AgreedModel['spec']): unknown {
  const parsed = ModelSpec.safeParse(spec).data;
  return parsed === undefined ? spec : withSettings(spec, parsed);
}

/** How the settings in effect differ. Specs that differ only in how they are written still get a line. */
export function specDifferences(old: AgreedModel['spec'], now: AgreedModel['spec']): string[] {
  const lines = differences(inEffect(old), inEffect(now));
  return lines.length > 0 ? lines : differences(old, now);
}

/** The minimum of rows follows from other fields, or was added when a Model was proposed. */
const distance = (one: AgreedModel['spec'], other: AgreedModel['spec']): number =>
  differences(one, other).filter((line) => !line.startsWith('data.minRows ')).length;

/** The Models that differ in the fewest fields come first, and of those the later ones. */
export const nearestFirst = ({ spec }: AgreedModel, others: readonly AgreedModel[]): AgreedModel[] =>
  others.toReversed().sort((a, b) => distance(a.spec, spec) - distance(b.spec, spec));
