/** The Model of a further experiment: an agreed one with other settings. Pure. */
import { createHash } from 'node:crypto';
import { fieldAt, isTabular, ModelSpec, NAME_MAX, unknownFields, withValue } from '../../../api/index.ts';
import { usageError } from '../../../client/errors.ts';
import {
  type AgreedModel,
  type Agreement,
  agreedSpecOf,
  agreementDigest,
  changeProblems,
  fromAgreed,
  withoutLocalFields,
} from '../../../network/joint/index.ts';
import type { ManifestObject } from '../../up/manifest.ts';
import { modelObject, schemaOf } from './common-model.ts';

type Json = AgreedModel['spec'];

export interface ExperimentWishes {
  /** Values as they were typed, by the path of their field. */
  readonly set?: ReadonlyMap<string, string>;
  readonly fresh?: boolean;
  readonly name?: string;
  readonly from?: string;
}

/** A successor lists the Model that it adds or changes last. */
export const newestModel = ({ models }: Agreement): AgreedModel | undefined => models.at(-1);

/** Owners that propose the same at the same time then make the same agreement. */
export const uidAfter = (current: Agreement, name: string): string =>
  createHash('sha256')
    .update(`${agreementDigest(current)} ${name}`)
    .digest('hex')
    .slice(0, 32);

/** @throws CommandError */
export function nextModel(current: Agreement, { set, fresh, name, from }: ExperimentWishes): ManifestObject {
  const base = from === undefined ? newestModel(current) : current.models.find((one) => one.name === from);
  const names = current.models.map((one) => one.name);
  if (base === undefined)
    throw usageError(
      `The agreement has no Model${from === undefined ? '' : ` ${from}`}.`,
      `It has these: ${names.join(', ') || 'none'}.`,
    );
  if (name !== undefined && fresh !== true) throw usageError('--name is for a further Model.', 'Add --fresh.');
  if (name !== undefined && names.includes(name))
    throw usageError(`The agreement has a Model ${name} already.`, 'Choose another --name.');
  const changed = [...(set ?? [])].reduce((spec, [path, text]) => withSetting(spec, path, text), fromAgreed(base.spec));
  const parsed = ModelSpec.safeParse(changed).data;
  const columns = schemaOf({ ...base, spec: changed })?.columns;
  // Only the preset tabular has bins.
  const keepsBins = parsed === undefined || columns === undefined || isTabular(parsed);
  const spec = keepsBins
    ? changed
    : withValue(
        changed,
        'data.schema.columns',
        columns.map(({ bins, ...column }) => column),
      );
  if (fresh === true) return modelObject(name ?? freeName(base.name, names), spec);
  const [problem] = parsed === undefined ? [] : changeProblems({ ...base, spec: agreedSpecOf(spec).spec }, current);
  if (problem === undefined) return modelObject(base.name, spec);
  throw usageError(`Model ${base.name} cannot go on from its weights: ${problem.split(/[:.] /)[0]}.`, 'Add --fresh.');
}

/** Decimal numbers are texts in a spec and whole ones are not, so the value is tried as both. */
function withSetting(spec: Json, path: string, text: string): Json {
  const isValid = (one: Json): boolean =>
    ModelSpec.safeParse(one).error?.issues.some((issue) => issue.path.join('.').startsWith(path)) !== true;
  const value = jsonOf(text);
  const [asJson, asText] = [withValue(spec, path, value ?? undefined), withValue(spec, path, text)];
  const changed = isValid(asJson) || !isValid(asText) ? asJson : asText;
  if (unknownFields(withValue(spec, path, value ?? text)).length > 0)
    throw usageError(
      `A Model has no field ${path}.`,
      'See docs/reference/kinds/model.md, or kubectl explain model.spec',
    );
  if (fieldAt(withoutLocalFields(withValue(spec, path, text)), path) === undefined)
    throw usageError(
      `${path} is not part of an agreement.`,
      'Each owner sets it in its own Model, with kubectl edit model.',
    );
  return changed;
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** `heart-2` after `heart`, and then `heart-3`. */
function freeName(base: string, taken: readonly string[]): string {
  const stem = taken.find((name) => new RegExp(`^${name}-\\d+$`).test(base)) ?? base;
  for (let number = 2; ; number++) {
    const name = `${stem.slice(0, NAME_MAX - 3)}-${number}`;
    if (!taken.includes(name)) return name;
  }
}
