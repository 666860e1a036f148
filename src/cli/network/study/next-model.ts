/** The Model of a further experiment: an agreed one with other settings. Pure. */
import { createHash } from 'node:crypto';
import {
  fieldAt,
  fieldsWhere,
  isImplied,
  NAME_MAX,
  unknownFields,
  WrittenSpec,
  withValue,
} from '../../../api/index.ts';
import { usageError } from '../../../client/errors.ts';
import {
  type AgreedModel,
  type Agreement,
  agreedSpecOf,
  agreementDigest,
  changeProblems,
  manifestProblems,
  withoutLocalFields,
} from '../../../network/joint/index.ts';
import type { ManifestObject } from '../../up/manifest.ts';
import { manifestOf, modelObject } from './common-model.ts';
import { chosenMinRows, MIN_ROWS_FIELD } from './min-rows.ts';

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
  const agreed = manifestOf(base);
  // A Model that starts again need not keep the split of one that was signed with other defaults.
  const start = fresh === true ? modelObject(name ?? freeName(base.name, names), withoutOldSplit(agreed)) : agreed;
  const chosen = withValue(start.spec as Json, MIN_ROWS_FIELD, chosenMinRows(base.spec));
  const spec = [...(set ?? [])].reduce((one, [path, text]) => withSetting(one, path, text), chosen);
  const manifest = { ...start, spec };
  const problems = manifestProblems(manifest);
  if (problems.length > 0)
    throw usageError(`The Model cannot have these settings:\n  ${problems.join('\n  ')}`, 'Correct --set.');
  if (fresh === true) return manifest;
  const [problem] = changeProblems({ ...base, spec: agreedSpecOf(spec, 'agreement', start.metadata).spec }, current);
  if (problem === undefined) return manifest;
  throw usageError(`Model ${base.name} cannot go on from its weights: ${problem.split(/[:.] /)[0]}.`, 'Add --fresh.');
}

/** Without the choice against groups, if only the absence of the field in the signed spec stands for it. */
function withoutOldSplit({ metadata, spec }: ManifestObject): Json {
  const field = 'data.split.findGroups';
  return isImplied({ metadata }, field) ? withValue(spec as Json, field, undefined) : (spec as Json);
}

/** @throws CommandError unless an agreement can have the field */
function checkField(spec: Json, path: string, text: string): void {
  const name = path.slice(path.lastIndexOf('.') + 1).toLowerCase();
  const changed = withValue(spec, path, jsonOf(text) ?? text);
  if (unknownFields(changed).length > 0) {
    const alike = fieldsWhere((field) => field.sharing === 'agreed' && field.path.toLowerCase().endsWith(`.${name}`));
    throw usageError(
      `A Model has no field ${path}.`,
      alike.length === 0 ? 'See kubectl explain model.spec' : `Use ${alike.map((one) => one.path).join(' or ')}.`,
    );
  }
  if (fieldAt(withoutLocalFields(changed), path) === undefined)
    throw usageError(
      `${path} is not part of an agreement.`,
      'Each owner sets it in its own Model, with kubectl edit model.',
    );
}

function withSetting(given: Json, path: string, text: string): Json {
  checkField(given, path, text);
  const before = WrittenSpec.safeParse(given).data;
  // Only that preset has bins.
  const columns = path === 'architecture.preset' && text !== 'tabular' ? before?.data?.schema?.columns : undefined;
  const spec =
    columns === undefined
      ? given
      : withValue(
          given,
          'data.schema.columns',
          columns.map(({ bins, ...column }) => column),
        );
  // Decimal numbers are texts in a spec and whole ones are not, so the value is tried as both.
  const isValid = (one: Json): boolean =>
    WrittenSpec.safeParse(one).error?.issues.some((issue) => issue.path.join('.').startsWith(path)) !== true;
  const [asJson, asText] = [withValue(spec, path, jsonOf(text) ?? undefined), withValue(spec, path, text)];
  return isValid(asJson) || !isValid(asText) ? asJson : asText;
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
