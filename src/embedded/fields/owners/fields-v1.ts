import { isRecord } from '../../../lib/base/index.ts';
import type { Fields } from '../../json.ts';
import { asRecord } from '../../json.ts';
import { type FieldSet, fieldSet, type Path } from './field-set.ts';

/** The step to a field of an object. */
export const fieldStep = (name: string): string => `f:${name}`;

/** The step to an item of a list, by what {@link itemKey} gives. */
export const itemStep = (key: unknown, isSet: boolean): string => `${isSet ? 'v' : 'k'}:${JSON.stringify(key)}`;

/**
 * Converts a set to the format of `managedFields`: an empty object is a field, and `.` marks a field that has others
 * below it.
 */
export function toFieldsV1(set: FieldSet): Fields {
  const steps = [...set].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(
    steps.map(([step, { isMember, below }]) => [
      step,
      isMember && below.size > 0 ? { '.': {}, ...toFieldsV1(below) } : toFieldsV1(below),
    ]),
  );
}

/** Reads the format of `managedFields`. Ignores unknown kinds of steps. */
export const fromFieldsV1 = (fields: unknown): FieldSet => fieldSet(pathsIn(asRecord(fields), []));

function* pathsIn(fields: Fields, above: Path): Generator<Path> {
  for (const [name, below] of Object.entries(fields)) {
    const step = canonical(name);
    if (step === undefined || !isRecord(below)) continue;
    const path = [...above, step];
    if (Object.keys(below).length === 0 || below['.'] !== undefined) yield path;
    yield* pathsIn(below, path);
  }
}

/** Normalises a step, since sets compare steps as text. */
function canonical(step: string): string | undefined {
  const [type, text] = [step.slice(0, 2), step.slice(2)];
  if (type === 'f:' || type === 'i:') return step;
  if (type !== 'k:' && type !== 'v:') return undefined;
  try {
    const value: unknown = JSON.parse(text);
    return type + JSON.stringify(isRecord(value) ? sorted(value) : value);
  } catch {
    return undefined;
  }
}

const sorted = (fields: Fields): Fields =>
  Object.fromEntries(Object.entries(fields).toSorted(([a], [b]) => (a < b ? -1 : 1)));

/** A path for messages: `.spec.containers[name="a"].image`. */
export const pathText = (path: Path): string => path.map(stepText).join('');

/** One step of such a path. */
export function stepText(step: string): string {
  const text = step.slice(2);
  if (step.startsWith('f:')) return `.${text}`;
  if (step.startsWith('v:')) return `[=${text}]`;
  if (step.startsWith('i:')) return `[${text}]`;
  const keys = Object.entries(JSON.parse(text) as Fields);
  return `[${keys.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(',')}]`;
}
