import type { ZodError } from 'zod';
import {
  conflictsOf,
  encoded,
  fieldAt,
  fieldsWhere,
  hasValidationRows,
  isWebUrl,
  KINDS,
  ModelSpec,
  type Place,
  readSpec,
  specOf,
  storedUnknownFields,
  unknownFields,
  urlsOf,
  type WrittenModel,
  WrittenSpec,
  withValue,
  writtenFormOf,
} from '../../api/index.ts';
import { roundTrip, UNENCODABLE } from '../../lib/codec/index.ts';
import type { AgreedModel, Agreement } from './agreement.ts';
import { asAgreed, codeProblems, codeRefusals, fromAgreed } from './code-models.ts';
import { printable } from './file.ts';
import { leastWeights, MAX_AGREED_WEIGHTS } from './model-size.ts';

type Json = Readonly<Record<string, unknown>>;

/** A Model as a file has it. Nothing is checked yet. */
interface Manifest {
  readonly metadata?: WrittenModel['metadata'];
  readonly spec?: unknown;
}

const LOCAL_FIELDS = fieldsWhere(({ sharing }) => sharing === 'local').map(({ path }) => path);
const UNAGREED_FIELDS = [
  ...LOCAL_FIELDS,
  ...fieldsWhere(({ sharing }) => sharing === 'derived').map(({ path }) => path),
];
const FORBIDDEN_FIELDS = fieldsWhere(({ sharing }) => sharing === 'forbidden');

/** Where a spec comes from, for messages. */
const PLACES = {
  agreement: { within: 'a joint network', partOf: 'an agreement' },
  job: { within: 'a job', partOf: 'a job' },
} as const;

/** Why a complete spec cannot be in an agreement or a job, as sentences that are safe to print; none if it can. */
export function modelProblems(given: unknown, place: Place = 'agreement'): string[] {
  const spec = fromAgreed(given);
  const refusals = codeRefusals(spec, place);
  if (refusals.length > 0) return [...refusals];
  const parsed = ModelSpec.safeParse(spec);
  return shown(parsed.success ? problemsOf(spec, parsed.data, place) : issuesOf(parsed.error));
}

/** As {@link modelProblems}, for the spec of a manifest. Its local fields are no problem, since they are left out. */
export function manifestProblems(manifest: Manifest, place: Place = 'agreement'): string[] {
  const refusals = codeRefusals(manifest.spec, place);
  if (refusals.length > 0) return [...refusals];
  const { error } = WrittenSpec.safeParse(manifest.spec);
  if (error !== undefined) return shown(issuesOf(error));
  // Parsing drops unknown fields, which are mostly typing errors.
  return [
    ...shown(asUnknown(unknownFields(manifest.spec))),
    ...modelProblems(agreedSpecOf(manifest.spec, place, manifest.metadata).spec, place),
  ];
}

const issuesOf = ({ issues }: ZodError): readonly string[] =>
  issues.map(({ path, message }) => `${path.map(String).join('.') || 'spec'}: ${message}`);
const asUnknown = (paths: readonly string[]): readonly string[] =>
  paths.map((path) => `${path} is unknown to this release: remove it, or upgrade.`);
const shown = (problems: readonly string[]): string[] =>
  problems.slice(0, 16).map((problem) => printable(problem.slice(0, 400)));

function problemsOf(given: unknown, spec: ModelSpec, place: Place): readonly string[] {
  const { within, partOf } = PLACES[place];
  const isSet = (path: string): boolean => fieldAt(given, path) !== undefined;
  const { hub, revision = '' } = spec.architecture.pretrained ?? {};
  const weights = leastWeights(spec.architecture);
  return [
    ...asUnknown(storedUnknownFields(given)),
    ...FORBIDDEN_FIELDS.filter(({ path }) => isSet(path)).map(
      ({ path, instead = 'remove it' }) =>
        `${path} cannot be used in ${within}: ${place === 'job' ? instead.split(', or ')[0] : instead}.`,
    ),
    ...urlsOf(spec).map(
      ([path, url]) =>
        !isWebUrl(url) && `${path} cannot be s3:// or hf:// in ${within}: use the https:// URL of a public file.`,
    ),
    ...conflictsOf(place, spec).map(({ says }) => says),
    ...codeProblems(spec),
    ...(place === 'agreement' && spec.learning.workers?.admit === 'Enlisted'
      ? [
          'learning.workers.admit cannot be Enlisted in a joint network, whose other owners replay no forgeries: set it to Invited.',
        ]
      : []),
    ...UNAGREED_FIELDS.filter(isSet).map((path) => `${path} is not part of ${partOf}: remove it.`),
    roundTrip(spec) === undefined && UNENCODABLE,
    spec.learning.strategy !== 'gossip' && `learning.strategy must be gossip in ${within}.`,
    (spec.data ?? spec.code) === undefined &&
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
  const [now, before] = [spec, earlier.spec].map((one) => ModelSpec.safeParse(fromAgreed(one)).data);
  if (now === undefined || before === undefined) return [];
  return KINDS.Model.violatedTransitions({ spec: now }, { spec: before }).map(({ says }) => says);
}

/**
 * The part of a spec that goes into an agreement. It has all defaults, so that owners with different releases train the same model.
 * @param metadata that of the manifest
 * @returns `removed`: the fields that were set, but are left out
 * @throws ZodError if the spec is not valid
 */
export function agreedSpecOf(
  given: unknown,
  place: Place = 'agreement',
  metadata: WrittenModel['metadata'] = {},
): { readonly spec: AgreedModel['spec']; readonly removed: string[] } {
  const spec = WrittenSpec.parse(given);
  const full: Json = JSON.parse(JSON.stringify(specOf({ metadata, spec }, place)));
  return {
    spec: asAgreed(withoutLocalFields(full)),
    removed: UNAGREED_FIELDS.filter((path) => fieldAt(given, path) !== undefined),
  };
}

/** A spec without the fields that an agreement leaves out. Nothing is checked. */
export const withoutLocalFields = (spec: Json): Json =>
  UNAGREED_FIELDS.reduce((rest, path) => withValue(rest, path, undefined), spec);

/**
 * The Model that stands for an agreed spec, with the local fields of an owner. A local field that does not go with the agreed ones is left out.
 * A spec that we signed with a newer release stays whole, so that each validator can tell whether it understands it.
 * @param quorum that of the agreement. Default: that of the field
 */
export function signedModelOf(
  { spec: given, quorum }: { readonly spec: Json; readonly quorum?: string | undefined },
  local?: object,
): WrittenModel {
  const agreed = withoutLocalFields(fromAgreed(given));
  const known = readSpec(agreed).spec;
  const signed = known ?? encoded({ architecture: {}, learning: {}, ...agreed } as WrittenSpec);
  const merged = LOCAL_FIELDS.filter((path) => fieldAt(local, path) !== undefined).reduce<Json>((before, path) => {
    const after = withValue(before, path, fieldAt(local, path));
    return known === undefined || WrittenSpec.safeParse(after).success ? after : before;
  }, writtenFormOf(signed).spec);
  const served = changesSharedRows(signed, merged) ? withValue(merged, 'serving.version', 'best') : merged;
  const written = quorum === undefined ? served : withValue(served, 'versions.quorum', quorum);
  return writtenFormOf(signed, known === undefined ? (written as WrittenSpec) : WrittenSpec.parse(written));
}

/** An owner that serves the latest weights would train on the others' validation rows, and could check neither their updates nor their versions. */
function changesSharedRows(spec: ModelSpec, local: Json): boolean {
  const isShared = spec.data !== undefined && spec.data.partition !== 'own';
  return isShared && fieldAt(local, 'serving.version') === 'latest' && !hasValidationRows(spec, { kind: 'latest' });
}
