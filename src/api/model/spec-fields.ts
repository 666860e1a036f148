/** Applies the table of fields to one spec. Pure. */
import { isRecord } from '../../lib/base/index.ts';
import { fieldAt, withValue } from '../rules.ts';
import { FIELDS, type Field, fieldsWhere, RELEASES, type Release, type View } from './fields.ts';
import { ModelSpec } from './model.ts';

/** A field that is set. */
interface SetField {
  /** With the indexes of lists: `architecture.layers.0.name`. */
  readonly at: string;
  readonly value: unknown;
  /** Undefined if this release does not know it. */
  readonly field: Field | undefined;
}

const below = (parent: string, name: string): string => (parent === '' ? name : `${parent}.${name}`);

/** The fields of a spec, which need not be valid. Parents come first. */
export const setFieldsOf = (spec: unknown): readonly SetField[] => fieldsBelow(spec, '', '');

function fieldsBelow(object: unknown, path: string, at: string): readonly SetField[] {
  if (Array.isArray(object))
    return object.flatMap((item, index) => (isRecord(item) ? fieldsBelow(item, path, `${at}.${index}`) : []));
  return Object.entries(isRecord(object) ? object : {}).flatMap(([name, value]) => {
    if (value === undefined) return [];
    const field = name.includes('.') ? undefined : FIELDS.get(below(path, name));
    const own = { at: below(at, name), value, field };
    return field?.fields === undefined ? own : [own, ...fieldsBelow(value, field.path, own.at)];
  });
}

/** Paths of the fields that parsing would drop. */
export const unknownFields = (spec: unknown): readonly string[] =>
  setFieldsOf(spec).flatMap(({ at, field }) => (field === undefined ? at : []));

/** The URLs of the files that validators download, by field. The hub of a pretrained model is not among them. */
export const urlsOf = (spec: object): readonly (readonly [path: string, url: string])[] =>
  setFieldsOf(spec).flatMap(({ at, value, field }) => (field?.access === 'url' ? [[at, String(value)] as const] : []));

export const isAfter = (release: Release, other: Release): boolean =>
  RELEASES.indexOf(release) > RELEASES.indexOf(other);

/** Paths of the fields that a release does not understand and must not ignore. Those of newer CRDs are among them. */
export function requiredAfter(release: Release, spec: object): readonly string[] {
  const isRequired = ({ field, value }: SetField): boolean =>
    field === undefined ||
    (field.olderReaders === 'refuse' && isAfter(field.since, release)) ||
    RELEASES.some((later) => isAfter(later, release) && field.newValues?.[later]?.(value, spec));
  return setFieldsOf(spec).flatMap((one) => (isRequired(one) ? one.at : []));
}

/** Stored agreements and charters can have these. No digest covers them. */
const REMOVED_FIELDS = ['learning.inRounds', 'code.completeRounds'];

/** `unknownFields` of a spec that an earlier release may have written. */
export const storedUnknownFields = (spec: unknown): readonly string[] =>
  unknownFields(spec).filter((path) => !REMOVED_FIELDS.includes(path));

/**
 * Parses a spec that another release may have written, or says which field this release does not understand.
 * @param requires paths of the fields that must not be dropped. Default: all
 */
export function readSpec(
  given: unknown,
  requires?: readonly string[],
): { readonly spec: ModelSpec; readonly problem?: never } | { readonly spec?: never; readonly problem: string } {
  const isRequired = (path: string): boolean => requires?.some((one) => `${one}.`.startsWith(`${path}.`)) ?? true;
  const unknown = storedUnknownFields(given).find(isRequired);
  if (unknown !== undefined) return { problem: `${unknown.slice(0, 200)} is unknown to this release` };
  const parsed = ModelSpec.safeParse(given);
  if (parsed.success) return { spec: parsed.data };
  const { path = [], message = '' } = parsed.error.issues[0] ?? {};
  return {
    problem: `${path.join('.').slice(0, 100) || 'spec'} is not valid in this release (${message.slice(0, 200)})`,
  };
}

type Part<T> = { readonly [Name in keyof T]?: Partial<T[Name]> };

/** The fields of a spec that are in a view, with their parents. */
export const viewOf = <Spec extends object>(spec: Spec, view: View): Part<Spec> =>
  viewBelow(withoutOwnersCode(spec), '', view) as Part<Spec>;

const OWNERS_CODE = fieldsWhere(({ parent, sharing }) => parent === 'code' && sharing === 'local');

/** Where owners have agreed on tensors, each runs its own copy of the code, and all must still get the same digests. */
function withoutOwnersCode(spec: object): object {
  if (!isRecord(spec) || fieldAt(spec, 'code.tensors') === undefined) return spec;
  return OWNERS_CODE.reduce<Parameters<typeof withValue>[0]>(
    (rest, { path }) => withValue(rest, path, undefined),
    spec,
  );
}

function viewBelow(object: unknown, parent: string, view: View): unknown {
  if (Array.isArray(object)) return object.map((item) => viewBelow(item, parent, view));
  if (!isRecord(object)) return object;
  const entries = Object.entries(object).flatMap(([name, value]) => {
    const field = FIELDS.get(below(parent, name));
    // Learners add settings of their own to the spec that is in effect.
    if (field === undefined) return FIELDS.get(parent)?.views.includes(view) ? [[name, value]] : [];
    const isIn = field.views.includes(view);
    if (field.fields === undefined) return isIn ? [[name, value]] : [];
    const part = viewBelow(value, field.path, view);
    return isIn || (isRecord(part) && Object.keys(part).length > 0) ? [[name, part]] : [];
  });
  return Object.fromEntries(entries);
}
