/** Finds the revision to return to, and the change of the spec that asks for it. Pure. */
import { POD_FIELDS, type ValidatorFleet, type ValidatorFleetStatus } from '../../api/index.ts';
import { failed, usageError } from '../../client/errors.ts';
import { mergePatchOf } from '../../lib/kube/index.ts';

type Revision = NonNullable<ValidatorFleetStatus['revisions']>[number];

/** The revision with this number. Default: what the validators ran before the last upgrade. */
export function earlierRevision({ metadata, status }: ValidatorFleet, number: number | undefined): Revision {
  const revisions = status?.revisions ?? [];
  const newest = revisions.at(-1);
  if (newest === undefined || revisions.length === 1) {
    throw failed(
      `No earlier revision of fleet ${metadata.name} is recorded.`,
      'Change spec.template of the ValidatorFleet instead.',
    );
  }
  const { phase, from } = status?.upgrade ?? {};
  const isOpen = phase !== undefined && phase !== 'Done' && phase !== 'Watching';
  const wanted = number ?? (isOpen ? from : undefined) ?? revisions.at(-2)?.number;
  const found = revisions.find((revision) => revision.number === wanted);
  if (found !== undefined && found !== newest) return found;
  const others = revisions.slice(0, -1).map((revision) => revision.number);
  throw usageError(
    found === newest
      ? `Fleet ${metadata.name} asks for revision ${wanted} already.`
      : `Fleet ${metadata.name} has no revision ${wanted}.`,
    `Choose one of: ${others.join(', ')}.`,
  );
}

/** A change of the fleet's spec, and what it means for the image. */
export interface Return {
  /** Merge patch for the ValidatorFleet; undefined if its spec asks for the revision already. */
  readonly patch: object | undefined;
  /** The spec names an image from now on, so the fleet no longer follows the default image. */
  readonly isPinned: boolean;
}

/** The change of the spec that makes it ask for this revision. Fields that are not part of a revision stay. */
export function returnTo({ spec, status }: ValidatorFleet, revision: Revision): Return {
  const present: Readonly<Record<string, unknown>> = spec.template.spec;
  const fields = JSON.parse(revision.pod) as Readonly<Record<string, unknown>>;
  // The default image may have changed since then.
  const isPinned = fields.image === undefined && status?.defaultImage !== revision.image;
  const earlier = { ...fields, ...(isPinned ? { image: revision.image } : {}) };
  const pick = (from: Readonly<Record<string, unknown>>) =>
    Object.fromEntries(POD_FIELDS.map((field) => [field, from[field]]));
  const patch = mergePatchOf(pick(present), pick(earlier));
  const changes = {
    ...(patch === undefined ? {} : { template: { spec: patch } }),
    // The recommended release would replace the revision again.
    ...(spec.updateStrategy.followRecommendedRelease && { updateStrategy: { followRecommendedRelease: null } }),
  };
  return { patch: Object.keys(changes).length === 0 ? undefined : { spec: changes }, isPinned };
}
