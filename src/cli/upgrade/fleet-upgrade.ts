/** What the status of a fleet says about its upgrade. Pure. */
import { findCondition, type ValidatorFleet, type ValidatorFleetStatus } from '../../api/index.ts';
import { failed, usageError } from '../../client/errors.ts';
import { defined } from '../../lib/base/index.ts';

type Revision = NonNullable<ValidatorFleetStatus['revisions']>[number];

/** One fleet in the output of `murmur upgrade status`. */
export interface FleetUpgrade {
  readonly namespace: string;
  readonly name: string;
  /** Updates are paused by spec.updateStrategy.paused. */
  readonly paused: boolean;
  readonly desiredReplicas: number;
  readonly updatedReplicas: number;
  /** Absent if there was no upgrade yet. */
  readonly phase?: string;
  /** RFC 3339. */
  readonly since?: string;
  readonly from?: number;
  readonly to?: number;
  readonly regression?: { readonly reason: string; readonly message: string; readonly since: string };
  /** What the fleet waits for, or why it has stopped. */
  readonly message?: string;
  /** Newest first. */
  readonly revisions: readonly Pick<Revision, 'number' | 'image' | 'since' | 'hash'>[];
}

export function fleetUpgrade({ metadata, spec, status }: ValidatorFleet): FleetUpgrade {
  const { phase, since, from, to, regression } = status?.upgrade ?? {};
  const open = ['Ready', 'Converged']
    .map((type) => findCondition({ status }, type))
    .find((condition) => condition !== undefined && condition.status !== 'True');
  return {
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    paused: spec.updateStrategy.paused === true,
    desiredReplicas: spec.replicas,
    updatedReplicas: status?.updatedReplicas ?? 0,
    ...defined({ phase, since, from, to, regression, message: open?.message }),
    revisions: (status?.revisions ?? [])
      .map(({ number, image, since: at, hash }) => ({ number, image, since: at, hash }))
      .reverse(),
  };
}

/** The fleet with this name, or the only one. */
export function chooseFleet<F extends ValidatorFleet>(
  fleets: readonly F[],
  name: string | undefined,
  namespace: string,
): F {
  const names = fleets.map(({ metadata }) => metadata.name);
  const [only] = fleets;
  if (only === undefined) throw failed(`Namespace ${namespace} has no fleet.`, 'Choose another one with --namespace.');
  if (name === undefined && fleets.length === 1) return only;
  const found = fleets.find(({ metadata }) => metadata.name === name);
  if (found !== undefined) return found;
  throw usageError(
    name === undefined ? `Namespace ${namespace} has ${fleets.length} fleets.` : `There is no fleet "${name}".`,
    `Choose one of: ${names.join(', ')}.`,
  );
}
