/** The Model of a first agreement follows from the invitation and from what the other owners add. Everybody can compute it again. Pure. */
import { API_VERSION, type DataSchema, isTabular, TrainingSpec, withValue } from '../../../api/index.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import { type Profile, withPooledScaling } from '../../../ml/data/index.ts';
import {
  type AgreedModel,
  type Agreement,
  isSummed,
  printable,
  signedModelOf,
  withoutLocalFields,
} from '../../../network/joint/index.ts';
import type { ManifestObject } from '../../up/manifest.ts';
import { firstAgreement } from '../proposal.ts';
import { changesOf } from '../review.ts';
import { type AgreementFile, type Answer, type Invitation, type OwnerProfiles, subjectOf } from './formats.ts';

export type Additions = Pick<Answer, 'categories' | 'classes'>;

export const schemaOf = (model: AgreedModel | undefined): DataSchema | undefined =>
  TrainingSpec.safeParse(model?.spec).data?.data.schema;

export const modelObject = (name: string, spec: object): ManifestObject => ({
  apiVersion: API_VERSION,
  kind: 'Model',
  metadata: { name },
  spec,
});

/** The manifest that gives this agreed spec again. */
export function manifestOf({ name, spec }: Pick<AgreedModel, 'name' | 'spec'>): ManifestObject {
  const form = signedModelOf({ spec });
  return { ...modelObject(name, withoutLocalFields(form.spec)), metadata: { name, ...form.metadata } };
}

/** Readers ignore the letter case, so two owners' spellings become one name. */
function extended(names: readonly string[], more: readonly string[]): string[] {
  const known = new Set(names.map((name) => name.toLowerCase()));
  return [...names, ...more.filter((name) => !known.has(name.toLowerCase()) && known.add(name.toLowerCase()))];
}

/** The model with further categories and classes. */
export function widened(model: AgreedModel, all: readonly Additions[]): AgreedModel {
  const schema = schemaOf(model);
  if (schema === undefined) return model;
  const columns = schema.columns?.map((column, at) => {
    const more = all.flatMap(({ categories }) => categories[at] ?? []);
    return column.categories === undefined ? column : { ...column, categories: extended(column.categories, more) };
  });
  const moreClasses = all.flatMap((one) => one.classes);
  const classes = schema.classes && extended(schema.classes, moreClasses);
  const wider = { ...schema, ...(columns && { columns }), ...(classes && { classes }) };
  return { ...model, spec: withValue(model.spec, 'data.schema', wider) };
}

function commonModel(invitation: Invitation, additions: readonly Additions[], profiles: OwnerProfiles): AgreedModel {
  const model = widened(invitation.model, additions);
  const schema = schemaOf(model);
  // If the other owners share nothing, that leaves only the inviter's profile, from which the scaling comes already.
  if (schema === undefined || invitation.poolsScaling !== true || profiles.length < 2) return model;
  const all = profiles.map(({ profile }) => profile);
  const pooled = withPooledScaling(schema, all, isTabular(TrainingSpec.parse(model.spec)));
  return { ...model, spec: withValue(model.spec, 'data.schema', pooled) };
}

/** @throws CommandError if a profile is not about the columns of the model */
export function checkProfiles(model: AgreedModel, profiles: OwnerProfiles): void {
  const names = (schemaOf(model)?.columns ?? []).map(({ name }) => name);
  const fits = ({ columns }: Profile): boolean =>
    columns.length === 0 || (columns.length === names.length && columns.every(({ name }, at) => name === names[at]));
  const wrong = profiles.find(({ profile }) => !fits(profile));
  if (wrong === undefined) return;
  throw failed(
    `The statistics of ${wrong.owner} are not about the columns of model ${model.name}.`,
    'Ask for the file again.',
  );
}

/** The order of the answers makes no difference, and the uid is that of the invitation. An owner signs only one first agreement. @throws CommandError */
export function agreementFrom(invitation: Invitation, given: readonly Answer[]): AgreementFile {
  const { card, model, profile } = invitation;
  const answers = inOrder(invitation, given);
  const profiles = [{ card, profile }, ...answers].flatMap((one) =>
    one.profile === undefined ? [] : { owner: one.card.owner, profile: one.profile },
  );
  checkProfiles(model, profiles);
  const { name, spec, uid } = commonModel(invitation, answers, profiles);
  const wishes = { cards: [card, ...answers.map((one) => one.card)], models: [manifestOf({ name, spec })] };
  return { agreements: [{ agreement: firstAgreement(name, wishes, () => uid).agreement, signatures: {} }], profiles };
}

/** With a secure sum, each owner decides for itself. Otherwise the inviter asks for statistics by giving its own. */
export const takesProfiles = ({ model, profile }: Invitation): boolean => profile !== undefined || isSummed(model);

function inOrder(invitation: Invitation, answers: readonly Answer[]): readonly Answer[] {
  const { model, partners } = invitation;
  const ownerOf = ({ card }: Answer): string => card.owner;
  const stale = answers.find((one) => !deepEqual(one.answers, subjectOf(model)));
  if (stale !== undefined)
    throw failed(
      `${ownerOf(stale)} has answered another invitation than your last one.`,
      'Send it the last one, and use its new answer.',
    );
  const unasked = answers.find((one) => !takesProfiles(invitation) && one.profile !== undefined);
  if (unasked !== undefined)
    throw failed(
      `The answer of ${ownerOf(unasked)} has statistics, but your last invitation asks for none.`,
      'Send it the last one, and use its new answer.',
    );
  if (partners === undefined) return answers;
  const inviteAgain = 'run murmur network invite again with other --partners. The answers that you have stay valid';
  const stranger = answers.find((one) => !partners.includes(ownerOf(one)));
  if (stranger !== undefined)
    throw usageError(`You have not invited ${ownerOf(stranger)}.`, `Leave out its answer, or ${inviteAgain}.`);
  const missing = partners.filter((name) => !answers.some((one) => ownerOf(one) === name));
  if (missing.length > 0)
    throw usageError(
      `The answer of ${missing.join(', ')} is missing.`,
      `Pass the answers of all partners. To start without one, ${inviteAgain}.`,
    );
  return partners.flatMap((name) => {
    const [answer, ...others] = answers.filter((one) => ownerOf(one) === name);
    if (others.every((other) => deepEqual(other, answer))) return answer ?? [];
    throw usageError(`${name} has given two different answers.`, 'Pass only its last one.');
  });
}

/** @throws CommandError if a first agreement adds more to an invitation than equal owners, their categories and classes, and common scaling */
export function checkAgainst(invitation: Invitation, agreement: Agreement, profiles: OwnerProfiles): void {
  const { card, partners } = invitation;
  const [offered] = agreement.models;
  const { columns = [], classes = [] } = schemaOf(offered) ?? {};
  const additions = { categories: columns.map(({ categories = [] }) => categories), classes };
  const model = { ...commonModel(invitation, [additions], profiles), uid: offered?.uid ?? '' };
  const others = agreement.owners.filter(({ owner }) => owner !== card.owner);
  const invited = partners === undefined ? others.slice(0, 1) : others.filter(({ owner }) => partners.includes(owner));
  const owners = [card, ...invited].map(({ owner, authority, seats }) => ({ owner, authority, seats, weight: 1 }));
  const changes = changesOf({ ...agreement, owners, models: [model] }, agreement);
  if (changes.length === 0) return;
  throw failed(
    ['The agreement differs from your last invitation:', ...changes.map(printable)].join('\n  '),
    'All owners have to accept the same invitation. Or, if you agree, run `murmur network sign` with the file, and then this again.',
  );
}
