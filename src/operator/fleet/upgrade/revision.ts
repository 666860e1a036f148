import { POD_FIELDS, type ValidatorFleetStatus } from '../../../api/index.ts';
import type { ValidatorFleet, ValidatorNode } from '../../kinds.ts';
import { canonical, digestOf } from '../../reconcile/digest.ts';

/** What validators run: their image, and the other fields of a template that pods are made from. */
export type Revision = NonNullable<ValidatorFleetStatus['revisions']>[number];
/** A revision without its number and time. */
export type RevisionContent = Pick<Revision, 'hash' | 'image' | 'pod'>;

/** Maximum number and total size of earlier revisions, since they are part of the fleet's status. */
const MAX_KEPT = 8;
const MAX_BYTES = 128 * 1024;

type Spec = ValidatorNode['spec'];

/** The revision that a spec asks for. @param defaultImage taken if the spec names none */
export function contentOf(spec: Spec, defaultImage: string): RevisionContent {
  const pod = Object.fromEntries(POD_FIELDS.map((field) => [field, spec[field]]));
  const image = spec.image ?? defaultImage;
  return { hash: digestOf({ ...pod, image }), image, pod: canonical(pod) };
}

const earlier = new WeakMap<object, Map<string, ValidatorFleet['spec']['template']>>();

/**
 * The fleet as if its template asked for this revision. Fields that replace no pod, such as the stake or the size of the volume,
 * stay as they are now. The same template and revision give the same template object, by which hashes are cached.
 */
export function fleetWith(fleet: ValidatorFleet, revision: Revision, defaultImage: string): ValidatorFleet {
  const { template } = fleet.spec;
  const known = earlier.get(template) ?? new Map<string, typeof template>();
  earlier.set(template, known);
  const key = `${revision.hash} ${defaultImage}`;
  const made = known.get(key) ?? templateWith(template, revision, defaultImage);
  known.set(key, made);
  return { ...fleet, spec: { ...fleet.spec, template: made } };
}

function templateWith(
  template: ValidatorFleet['spec']['template'],
  revision: Revision,
  defaultImage: string,
): ValidatorFleet['spec']['template'] {
  const fields = JSON.parse(revision.pod) as Partial<Spec>;
  const others = Object.entries(template.spec).filter(([field]) => !(POD_FIELDS as readonly string[]).includes(field));
  // A default image that has changed since is named, so that a pod that is created again gets the earlier one too.
  const image = fields.image ?? (revision.image === defaultImage ? undefined : revision.image);
  const spec = { ...Object.fromEntries(others), ...fields, ...(image === undefined ? {} : { image }) } as Spec;
  return { ...template, spec };
}

/** The newest of these revisions, oldest first, and in any case the one with the needed number. */
export function truncateHistory(revisions: readonly Revision[], needed?: number): readonly Revision[] {
  let bytes = 0;
  let count = 0;
  return revisions
    .toReversed()
    .filter((revision) => {
      bytes += revision.pod.length;
      count += 1;
      return revision.number === needed || (count <= MAX_KEPT && bytes <= MAX_BYTES);
    })
    .toReversed();
}
