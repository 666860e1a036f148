/** Makes a first agreement, or a successor, from what an administrator asks for. Pure. */
import {
  ANNOTATIONS,
  completeSpec,
  fieldAt,
  maxShareWarnings,
  specWarnings,
  WrittenSpec,
  withValue,
} from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { FULL_FACTOR, isRecord } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import {
  type AgreedChain,
  type AgreedModel,
  type Agreement,
  agreedSpecOf,
  agreementDigest,
  type Card,
  changeProblems,
  checkAgreement,
  isSummed,
  manifestProblems,
  type Owner,
  signedModelOf,
  summedProblem,
} from '../../network/joint/index.ts';
import type { ManifestObject } from '../up/manifest.ts';
import { changesOf } from './review.ts';
import { withMinRows } from './study/min-rows.ts';

export interface Wishes {
  /** Owners to add. One with the name or the authority of a present owner replaces it. */
  readonly cards?: readonly Card[];
  /** Models to add or change. */
  readonly models?: readonly ManifestObject[];
  readonly removeOwners?: readonly string[];
  readonly removeModels?: readonly string[];
  readonly weights?: ReadonlyMap<string, number>;
  /** In percent. */
  readonly factors?: ReadonlyMap<string, number>;
  /** Replaces the deployment and the policy, or removes them. */
  readonly chain?: AgreedChain | 'none' | undefined;
}

export interface Proposal {
  readonly agreement: Agreement;
  /** What was changed or left out on the way. */
  readonly notes: readonly string[];
}

/** @throws CommandError */
export function firstAgreement(name: string, wishes: Wishes, newUid: () => string): Proposal {
  const { cards = [] } = wishes;
  if (cards.length < 2) {
    throw usageError(
      'A first agreement needs the cards of at least two owners.',
      'Pass all cards. To change an agreement that is in force, add --network.',
    );
  }
  const owners = cards.map((card) => ({ ...card, weight: 1 }));
  return changed({ v: 1, name, number: 1, owners, models: [] }, { ...wishes, cards: [] }, newUid);
}

/** @throws CommandError */
export function successorOf(current: Agreement, number: number, wishes: Wishes, newUid: () => string): Proposal {
  if (current.owners.length === 1) {
    throw usageError('An agreement of one owner can have no successor.', 'Delete the Network, and start a new one.');
  }
  const proposal = changed({ ...current, number, predecessor: agreementDigest(current) }, wishes, newUid);
  if (changesOf(current, proposal.agreement).length > 0) return proposal;
  throw usageError(
    `This changes nothing in agreement ${current.number}.`,
    'Pass cards, --model, --weight, --factor, --chain, --remove-owner or --remove-model.',
  );
}

function changed(draft: Agreement, wishes: Wishes, newUid: () => string): Proposal {
  const { models: manifests = [], removeModels = [] } = wishes;
  const { chain: present, ...rest } = draft;
  const chain = wishes.chain === 'none' ? undefined : (wishes.chain ?? present);
  checkKnown(
    'model',
    removeModels,
    draft.models.map(({ name }) => name),
  );
  const given = manifests.map((manifest) => modelOf(manifest, draft, newUid));
  const isReplaced = ({ name }: AgreedModel) =>
    removeModels.includes(name) || given.some(({ model }) => model.name === name);
  const models = [...draft.models.filter((one) => !isReplaced(one)), ...given.map(({ model }) => model)];
  try {
    const agreement = checkAgreement({ ...rest, owners: ownersOf(draft, wishes), models, ...(chain && { chain }) });
    checkSums(agreement, draft);
    const ofShares = models.flatMap(({ name, spec }) =>
      maxShareWarnings(spec, agreement.owners.length).map((one) => `Model ${name}: ${one}`),
    );
    return { agreement, notes: [...given.flatMap(({ notes }) => notes), ...ofShares] };
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    throw usageError(`This proposal is not valid: ${error.message}.`, 'Correct the cards, models or flags.');
  }
}

/** @throws CommandError */
function checkSums(agreement: Agreement, draft: Agreement): void {
  for (const model of agreement.models) {
    const problem = summedProblem(model, agreement, draft);
    if (problem === undefined) continue;
    const gone = draft.owners.filter(({ owner }) => !agreement.owners.some((one) => one.owner === owner));
    const flags = [
      ...gone.map(({ owner }) => `--remove-owner ${owner}`),
      ...agreement.models.filter(isSummed).map(({ name }) => `--remove-model ${name}`),
    ];
    throw usageError(
      `Model ${model.name}: ${problem}`,
      gone.length === 0
        ? 'Correct the cards, models or flags.'
        : `To go on without it: murmur network propose ${flags.join(' ')}`,
    );
  }
}

function ownersOf(draft: Agreement, wishes: Wishes): Owner[] {
  const { cards = [], removeOwners = [], weights, factors } = wishes;
  checkKnown(
    'owner',
    removeOwners,
    draft.owners.map(({ owner }) => owner),
  );
  const owners = draft.owners.filter(({ owner }) => !removeOwners.includes(owner));
  for (const card of cards) {
    const at = owners.findIndex(({ owner, authority }) => owner === card.owner || authority === card.authority);
    owners[at < 0 ? owners.length : at] = { weight: 1, ...owners[at], ...card };
  }
  checkKnown(
    'owner',
    [...(weights?.keys() ?? []), ...(factors?.keys() ?? [])],
    owners.map(({ owner }) => owner),
  );
  return owners.map(({ factor: before = FULL_FACTOR, ...one }) => {
    const factor = factors?.get(one.owner) ?? before;
    return { ...one, weight: weights?.get(one.owner) ?? one.weight, ...(factor !== FULL_FACTOR && { factor }) };
  });
}

function checkKnown(what: string, asked: readonly string[], known: readonly string[]): void {
  const unknown = asked.find((name) => !known.includes(name));
  if (unknown === undefined) return;
  throw usageError(`The agreement has no ${what} ${unknown}.`, `It has these: ${known.join(', ') || 'none'}.`);
}

/** The model of a manifest. It keeps its uid in the draft if it can. @throws CommandError */
export function modelOf(
  given: ManifestObject,
  draft: Agreement | undefined,
  newUid: () => string,
): { readonly model: AgreedModel; readonly notes: readonly string[] } {
  const { name } = given.metadata;
  const earlier = draft?.models.find((one) => one.name === name);
  const manifest = earlier === undefined ? given : continuing(given, earlier);
  const problems = manifestProblems(manifest);
  if (problems.length > 0) {
    throw usageError(`Model ${name} cannot be in an agreement:\n  ${problems.join('\n  ')}`, 'Correct its manifest.');
  }
  const { spec: complete, removed } = agreedSpecOf(manifest.spec, 'agreement', manifest.metadata);
  const spec = withMinRows(complete, earlier?.spec);
  const local = removed.filter((field) => field !== 'network');
  const written = WrittenSpec.parse(given.spec);
  const warnings = specWarnings(written, completeSpec(written, 'agreement')).map((one) => `Model ${name}: ${one}`);
  const uid = earlier?.uid;
  if (uid !== undefined) checkSameRounds({ uid, name, spec }, draft);
  const isKept = uid !== undefined && changeProblems({ uid, name, spec }, draft).length === 0;
  return {
    model: { uid: isKept ? uid : newUid(), name, spec },
    notes: local
      .map((field) =>
        field === 'versions.quorum'
          ? `Model ${name}: versions.quorum is left out. It follows from the weights of the owners.`
          : `Model ${name}: ${field} is left out. Each owner sets it in its own Model, after joining.`,
      )
      .concat(warnings),
  };
}

/** What decides the rows, the features and the rounds of a Model, and is not the default in an agreement that was signed with other defaults. */
const KEPT_FIELDS = [
  ...['testRows', 'findGroups'].map((name) => `data.split.${name}`),
  ...['columnEncoding', 'missing', 'classLabels', 'tokenization'].map((name) => `data.${name}`),
];

/** A manifest that changes a Model of the agreement keeps its held-out rows, and its way to train, unless it says otherwise. */
function continuing(manifest: ManifestObject, earlier: AgreedModel): ManifestObject {
  const { spec: given } = manifest;
  if (!isRecord(given) || manifest.metadata.annotations?.[ANNOTATIONS.signedAs] !== undefined) return manifest;
  const { metadata, spec: before } = signedModelOf(earlier);
  const keepsGossip = fieldAt(given, 'learning.commonRounds') === undefined;
  const spec = [...KEPT_FIELDS, ...(keepsGossip ? ['learning.strategy'] : [])].reduce(
    (kept, path) => withValue(kept, path, fieldAt(kept, path) ?? fieldAt(before, path)),
    given,
  );
  // Another kind of data makes another Model.
  const isSame = WrittenSpec.safeParse(spec).success;
  return isSame ? { ...manifest, metadata: { ...manifest.metadata, ...metadata }, spec } : manifest;
}

/**
 * New manifests have common rounds by default. That alone must not make a trained model start again.
 * @throws CommandError
 */
function checkSameRounds(model: AgreedModel, draft: Agreement | undefined): void {
  const field = 'learning.commonRounds';
  const [problem, ...others] = changeProblems(model, draft);
  if (!problem?.startsWith(field) || others.length > 0) return;
  const fix =
    fieldAt(model.spec, field) === undefined ? `Add ${field}: {} to its manifest.` : 'Remove it from the manifest.';
  throw usageError(
    `Model ${model.name} exists, so ${field} cannot be added or removed.`,
    `${fix} To start again, give the Model another name.`,
  );
}
