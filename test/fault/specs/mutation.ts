import { KINDS, type KindName } from '../../../src/api/index.ts';
import { type Random, seeded } from '../../../src/lib/base/random.ts';
import { type Field, fieldsOf } from './fields.ts';
import { SAMPLES } from './samples.ts';
import { ABSENT, QUALITIES, type Quality, valuesOf } from './values.ts';

export type Spec = Readonly<Record<string, unknown>>;

/** A change of one field. */
export interface Mutation {
  readonly field: Field;
  readonly quality: Quality;
  readonly value: unknown;
  /** Whether related fields are set too. Without them a valid value may contradict the rest of the spec. */
  readonly alongside: boolean;
}

/** The path of the field: `storage.size`. */
export const pathText = ({ path }: Field): string => path.join('.');

export function describeMutation({ field, quality, value, alongside }: Mutation): string {
  const text = value === ABSENT ? 'absent' : (JSON.stringify(value) ?? 'undefined');
  const short = text.length > 120 ? `${text.slice(0, 100)}... (${text.length} characters)` : text;
  return `${pathText(field)} = ${short} (${quality}${alongside ? '' : ', alone'})`;
}

/** Applies a mutation to a spec. */
export function mutated(spec: Spec, { field, value, alongside }: Mutation): Spec {
  const next = structuredClone(spec) as Record<string, unknown>;
  if (alongside) {
    const prefix = field.sample.startsWith(field.kind) ? [] : ['template', 'spec'];
    for (const [path, beside] of Object.entries(SAMPLES[field.sample]?.alongside ?? {})) {
      put(next, [...prefix, ...path.split('.')], beside === undefined ? ABSENT : beside);
    }
  }
  put(next, field.path, value);
  return next;
}

/** All values of all fields of all kinds, in a fixed shuffled order. */
export function deck(dear: (mutation: Mutation) => boolean): readonly Mutation[] {
  const random = seeded(1);
  return (Object.keys(KINDS) as readonly KindName[])
    .flatMap((kind) => fieldsOf(kind))
    .flatMap((field) =>
      QUALITIES.flatMap((quality) => {
        const values = valuesOf(field, quality);
        // One wrong type per field is enough, since the API server checks types.
        const some = quality === 'wrongType' ? values.slice(0, 1) : values;
        return some.map((value) => ({ field, quality, value, alongside: true }));
      }),
    )
    .filter((mutation) => !dear(mutation))
    .map((mutation) => ({ mutation, at: random() }))
    .sort((a, b) => a.at - b.at)
    .map(({ mutation }) => mutation);
}

/** Chooses a random mutation. All fields have the same probability. @param dear whether a value is too expensive to test */
export function drawMutation(kind: KindName, random: Random, dear: (mutation: Mutation) => boolean): Mutation {
  for (;;) {
    const field = pick(fieldsOf(kind), random);
    const quality = drawQuality(random());
    const values =
      field.type === 'object' || quality !== 'valid' ? valuesOf(field, quality) : [...valuesOf(field, quality), ABSENT];
    if (values.length === 0) continue;
    const mutation = { field, quality, value: pick(values, random), alongside: random() < 0.8 };
    if (!dear(mutation)) return mutation;
  }
}

/** Chooses a quality. Wrong types are rare, since the API server checks them. */
function drawQuality(at: number): Quality {
  if (at < 0.4) return 'valid';
  if (at < 0.65) return 'boundary';
  return at < 0.9 ? 'nonsense' : 'wrongType';
}

export function pick<T>(from: readonly T[], random: Random): T {
  return from[Math.floor(random() * from.length)] as T;
}

/** Sets the value at a path, or removes it with {@link ABSENT}. Creates missing parents. */
export function put(root: Record<string, unknown>, path: readonly string[], value: unknown): void {
  let at: Record<string, unknown> = root;
  for (const [index, step] of path.slice(0, -1).entries()) {
    const there = at[step];
    if (typeof there !== 'object' || there === null) {
      if (value === ABSENT) return;
      at[step] = path[index + 1] === '0' ? [] : {};
    }
    at = at[step] as Record<string, unknown>;
  }
  const last = path.at(-1) ?? '';
  if (value === ABSENT) delete at[last];
  else at[last] = structuredClone(value);
}

export function valueAt(root: unknown, path: readonly string[]): unknown {
  return path.reduce<unknown>(
    (at, step) => (typeof at === 'object' && at !== null ? (at as Record<string, unknown>)[step] : undefined),
    root,
  );
}
