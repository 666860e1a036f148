import { completeSpec, hasValidationRows, ModelSpec, modelTransitions, servingPolicyOf } from '../api/index.ts';
import { isRecord } from '../base/index.ts';
import { roundTrip } from '../codec/index.ts';
import type { AgreedModel, Agreement } from './agreement.ts';
import { printable } from './file.ts';
import { leastWeights, MAX_AGREED_WEIGHTS } from './model-size.ts';

type Json = Readonly<Record<string, unknown>>;

/** Fields of a Model that each owner sets for itself. */
export const LOCAL_FIELDS = [
  'network',
  'serving',
  'shards.count',
  'shards.replicas',
  'versions.keep',
  'learning.baseline',
] as const;
/** Fields that an agreement leaves out: the local ones, and the quorum, which follows from the weights of the owners. */
const UNAGREED_FIELDS = [...LOCAL_FIELDS, 'versions.quorum'];

/** Fields with which another owner could read objects of our cluster or let strangers in, and what to do instead. */
const FORBIDDEN_FIELDS = {
  'data.source.configMap': 'use data.source.url, or remove data.source and set data.schema',
  'data.source.claim': 'use data.source.url, or remove data.source and set data.schema',
  'data.users': 'remove it',
  pipeline: 'remove it, since other owners would see the activations of your rows',
  'architecture.from.claim': 'use architecture.from.url',
  'architecture.pretrained.claim': 'use architecture.pretrained.hub',
  'architecture.pretrained.tokenSecretRef': 'use a repository that needs no token',
} as const;

const valueAt = (json: unknown, path: string): unknown =>
  path.split('.').reduce((at, step) => (isRecord(at) ? at[step] : undefined), json);

/** A copy with one field set, or removed if the value is undefined. */
function withValue(json: Json, path: string, value: unknown): Json {
  const [step = '', ...rest] = path.split('.');
  const { [step]: inner, ...others } = json;
  if (rest.length === 0) return value === undefined ? others : { ...others, [step]: value };
  if (!isRecord(inner) && value === undefined) return json;
  return { ...others, [step]: withValue(isRecord(inner) ? inner : {}, rest.join('.'), value) };
}

/** Paths of the fields that parsing has dropped. */
function unknownFields(given: unknown, parsed: unknown, path: string): readonly string[] {
  if (typeof given !== 'object' || given === null || typeof parsed !== 'object' || parsed === null) return [];
  return Object.entries(given).flatMap(([key, value]) => {
    if (value === undefined) return [];
    return Object.hasOwn(parsed, key) ? unknownFields(value, (parsed as Json)[key], `${path}${key}.`) : `${path}${key}`;
  });
}

/** The message for a spec that no charter can have. */
export const UNENCODABLE =
  'The spec cannot be sent to validators: remove keys named "/", unpaired surrogates and byte order marks from it.';

/** Where a spec comes from, for messages. */
const PLACES = {
  agreement: { within: 'a joint network', partOf: 'an agreement' },
  job: { within: 'a job', partOf: 'a job' },
} as const;

/** Why a spec cannot be in an agreement or a job, as sentences that are safe to print; none if it can. */
export function modelProblems(spec: unknown, place: keyof typeof PLACES = 'agreement'): string[] {
  const parsed = ModelSpec.safeParse(spec);
  const problems = parsed.success
    ? problemsOf(spec, parsed.data, place)
    : parsed.error.issues.map(({ path, message }) => `${path.map(String).join('.') || 'spec'}: ${message}`);
  return problems.slice(0, 16).map((problem) => printable(problem.slice(0, 400)));
}

function problemsOf(given: unknown, spec: ModelSpec, place: keyof typeof PLACES): readonly string[] {
  const { within, partOf } = PLACES[place];
  const isSet = (path: string): boolean => valueAt(given, path) !== undefined;
  const { hub, revision = '' } = spec.architecture.pretrained ?? {};
  const weights = leastWeights(spec.architecture);
  return [
    ...unknownFields(given, spec, '').map((path) => `${path} is unknown to this release: remove it, or upgrade.`),
    ...Object.entries(FORBIDDEN_FIELDS)
      .filter(([path]) => isSet(path))
      .map(([path, fix]) => `${path} cannot be used in ${within}: ${place === 'job' ? fix.split(', or ')[0] : fix}.`),
    ...UNAGREED_FIELDS.filter(isSet).map((path) => `${path} is not part of ${partOf}: remove it.`),
    roundTrip(spec) === undefined && UNENCODABLE,
    spec.learning.strategy !== 'gossip' && `learning.strategy must be gossip in ${within}.`,
    spec.data === undefined &&
      `data is required in ${within}: set it, since only models that are trained can be shared.`,
    hub !== undefined &&
      !/^[0-9a-f]{40}$/.test(revision) &&
      'architecture.pretrained.revision must be a commit of 40 hex digits, so that all owners get the same files.',
    weights > MAX_AGREED_WEIGHTS &&
      `architecture has at least ${weights.toExponential(1)} weights, but the limit is ${MAX_AGREED_WEIGHTS}: make the layers smaller.`,
  ].filter((problem) => problem !== false);
}

/** Why a model cannot keep the uid that it has in the predecessor. Under a new uid, it starts again. */
export function changeProblems({ uid, name, spec }: AgreedModel, predecessor: Agreement | undefined): string[] {
  const earlier = predecessor?.models.find((model) => model.uid === uid);
  if (earlier === undefined) return [];
  if (earlier.name !== name) return [`it has the uid of model ${earlier.name}: give it a new one.`];
  const [now, before] = [spec, earlier.spec].map((one) => ModelSpec.safeParse(one).data);
  if (now === undefined || before === undefined) return [];
  return modelTransitions.filter(({ holds }) => !holds(now, before)).map(({ says }) => says);
}

/**
 * The part of a spec that goes into an agreement. It has all defaults, so that owners with different releases train the same model.
 * @returns `removed`: the fields that were set, but are left out
 * @throws ZodError if the spec is not valid
 */
export function agreedSpecOf(given: unknown): { readonly spec: AgreedModel['spec']; readonly removed: string[] } {
  const full: Json = JSON.parse(JSON.stringify(completeSpec(ModelSpec.parse(given), { written: given })));
  return {
    spec: UNAGREED_FIELDS.reduce((spec, path) => withValue(spec, path, undefined), full),
    removed: UNAGREED_FIELDS.filter((path) => valueAt(given, path) !== undefined),
  };
}

/** A spec without the fields that an agreement leaves out. Nothing is checked. */
export const withoutLocalFields = (spec: Json): Json =>
  UNAGREED_FIELDS.reduce((rest, path) => withValue(rest, path, undefined), spec);

/**
 * An agreed spec with the local fields of an owner's Model. A local field that does not go with the agreed ones is left out.
 * `versions.quorum` has its default: replace it with `quorumOf`.
 * @throws ZodError if the agreed spec is not valid, which `modelProblems` tells
 */
export function withLocalFields(agreedSpec: Json, localSpec: object | undefined): ModelSpec {
  const spec = LOCAL_FIELDS.reduce((before, path) => {
    const after = withValue(before, path, valueAt(localSpec, path));
    return ModelSpec.safeParse(after).success ? after : before;
  }, withoutLocalFields(agreedSpec));
  const merged = ModelSpec.parse(spec);
  return changesSharedRows(merged) ? ModelSpec.parse(withValue(spec, 'serving.version', 'best')) : merged;
}

/** An owner that serves the latest weights would train on the others' validation rows, and could check neither their updates nor their versions. */
function changesSharedRows(spec: ModelSpec): boolean {
  const isShared = spec.data !== undefined && spec.data.partition !== 'own';
  return isShared && spec.serving?.version === 'latest' && !hasValidationRows(spec, servingPolicyOf(spec));
}
