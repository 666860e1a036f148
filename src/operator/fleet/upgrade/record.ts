import { LABELS, type ValidatorFleetStatus } from '../../../api/index.ts';
import type { ValidatorNode } from '../../kinds.ts';
import { REVISION } from '../../labels.ts';
import { validatorImage } from '../../objects/pod.ts';
import { timeText } from '../../reconcile/time-text.ts';
import { templateHash } from '../children/node.ts';
import type { FleetMember, FleetWorld } from '../world.ts';
import { measurementsOf } from './regression.ts';
import { contentOf, type Revision, truncateHistory } from './revision.ts';

export type Upgrade = NonNullable<ValidatorFleetStatus['upgrade']>;

/** Revisions and upgrade as they are recorded in a fleet's status. */
export interface Recorded {
  /** Oldest first. The last one is what the spec asks for. */
  readonly revisions: readonly [...Revision[], Revision];
  readonly upgrade: Upgrade | undefined;
}

/**
 * What the status records, and a new revision and upgrade if the spec or the default image asks for something else since then.
 * @param staying validators that the fleet keeps
 */
export function recordOf(world: FleetWorld, staying: readonly FleetMember[]): Recorded {
  const { fleet, image, now, models } = world;
  const wanted = contentOf(fleet.spec.template.spec as ValidatorNode['spec'], image);
  const recorded = fleet.status?.revisions ?? observedRevision(world);
  const last = recorded.at(-1);
  if (last !== undefined && last.hash === wanted.hash)
    return { revisions: [...recorded.slice(0, -1), last], upgrade: fleet.status?.upgrade };
  const target: Revision = { number: (last?.number ?? 0) + 1, ...wanted, since: timeText(now) };
  const earlier = recorded.filter(({ hash }) => hash !== wanted.hash);
  // A fleet at zero has validators that ran the earlier revision. Their upgrade begins when they are started again.
  if (last === undefined || world.members.length === 0)
    return { revisions: [...truncateHistory(earlier), target], upgrade: undefined };
  const number = lastGood(fleet.status, last, staying);
  const { upgrade } = fleet.status ?? {};
  const isUndone =
    upgrade?.from !== undefined &&
    upgrade.phase !== 'Done' &&
    recorded.some((revision) => revision.number === upgrade.from && revision.hash === wanted.hash);
  // What ran just before is known to work, so it needs no canaries.
  const from = isUndone ? undefined : earlier.find((revision) => revision.number === number);
  return {
    revisions: [...truncateHistory(earlier, from?.number), target],
    upgrade: {
      phase: from !== undefined && fleet.spec.updateStrategy.canary !== undefined ? 'Canary' : 'Rolling',
      since: timeText(now),
      ...(from === undefined ? {} : { from: from.number }),
      to: target.number,
      before: measurementsOf(models),
    },
  };
}

/**
 * Number of the revision to return to if the new one makes validators worse; undefined if no revision ever worked. While an
 * update is not finished, it is the earlier one, unless most validators were updated already and nothing was worse.
 */
function lastGood(
  status: ValidatorFleetStatus | undefined,
  last: Revision,
  staying: readonly FleetMember[],
): number | undefined {
  if (status?.currentVersion === undefined) return undefined;
  const { upgrade } = status;
  if (upgrade === undefined || upgrade.phase === 'Done' || upgrade.phase === 'Watching') return last.number;
  const updated = staying.filter(({ node }) => node.metadata.annotations?.[REVISION] === last.hash).length;
  return upgrade.regression === undefined && updated * 2 > staying.length ? last.number : upgrade.from;
}

/** The revision that validators run if none is recorded, since an earlier release of the operator has created them. */
function observedRevision({ fleet, members, image, now }: FleetWorld): readonly Revision[] {
  const { currentVersion = templateHash(fleet) } = fleet.status ?? {};
  const one = members.find(
    ({ node: { metadata }, pod }) =>
      pod !== undefined &&
      metadata.annotations?.[REVISION] === undefined &&
      metadata.labels?.[LABELS.templateHash] === currentVersion,
  );
  if (one === undefined) return [];
  return [{ number: 1, ...contentOf(one.node.spec, imageOf(one) ?? image), since: timeText(now) }];
}

/** Image of the validator's pod, unless a podTemplate replaces it: then nothing shows which image the others would have. */
function imageOf({ node, pod }: FleetMember): string | undefined {
  const patched = node.spec.podTemplate?.spec?.containers;
  if (Array.isArray(patched) && patched.some((container) => 'image' in Object(container))) return undefined;
  return validatorImage(pod);
}
