import { ANNOTATIONS } from '../../api/index.ts';
import { type Connection, withConnection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { failed } from '../../client/errors.ts';
import { type Existing, retryOnConflict } from '../../lib/kube/index.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { printJson } from '../render/json.ts';
import { upgradesText } from '../render/upgrades.ts';
import { earlierRevision, returnTo } from '../upgrade/earlier-spec.ts';
import { chooseFleet, fleetUpgrade } from '../upgrade/fleet-upgrade.ts';

/** Flags of the commands `murmur upgrade ...`. */
export interface UpgradeFlags extends ClusterFlags {
  /** Name of the fleet. Default: the only one. */
  readonly fleet?: string | undefined;
}

type Fleet = Existing<Awaited<ReturnType<typeof fleetsOf>>[number]>;

const fleetsOf = async ({ client, namespace }: Connection, io: Io) =>
  (await client.list(listedKinds.fleets, { namespace, signal: io.signal })).items;

const withFleet = (flags: UpgradeFlags, io: Io, act: (fleet: Fleet, scope: Connection) => Promise<string>) =>
  withConnection(flags, io, async (scope) => {
    const find = async (): Promise<Fleet> => chooseFleet(await fleetsOf(scope, io), flags.fleet, scope.namespace);
    io.out.write(`${await retryOnConflict(async () => act(await find(), scope))}\n`);
  });

/** Patches the fleet. Fails with a conflict if it has changed since it was read. */
const change = ({ client }: Connection, { metadata }: Fleet, patch: object): Promise<unknown> =>
  client.patch(listedKinds.fleets, { namespace: metadata.namespace ?? '', name: metadata.name }, patch, {
    resourceVersion: metadata.resourceVersion,
    fieldManager: 'murmur',
  });

/** Prints the progress of fleet upgrades, and what they wait for. */
export async function upgradeStatus(flags: UpgradeFlags & OutputFlags, io: Io): Promise<void> {
  const fleets = await withConnection(flags, io, async (scope) => {
    const all = await fleetsOf(scope, io);
    return flags.fleet === undefined ? all : [chooseFleet(all, flags.fleet, scope.namespace)];
  });
  const upgrades = fleets.map(fleetUpgrade);
  if (flags.output === 'json') return printJson(io.out, 'FleetUpgrades', { fleets: upgrades });
  const text =
    upgrades.length === 0 ? ['This namespace has no fleets.'] : upgradesText(upgrades, io.now(), io.out.columns);
  io.out.write(`${text.join('\n')}\n`);
}

/** Keeps the operator from updating more validators. */
export const upgradePause = (flags: UpgradeFlags, io: Io): Promise<void> =>
  withFleet(flags, io, async (fleet, scope) => {
    const { name } = fleet.metadata;
    if (!fleet.spec.updateStrategy.paused) await change(scope, fleet, { spec: { updateStrategy: { paused: true } } });
    return `Updates of ${name} are paused. To resume: murmur upgrade resume ${name}`;
  });

/** Ends a pause, whether a user or a regression has caused it, or the wait for the canaries. */
export const upgradeResume = (flags: UpgradeFlags, io: Io): Promise<void> =>
  withFleet(flags, io, async (fleet, scope) => {
    const { name } = fleet.metadata;
    const { paused } = fleet.spec.updateStrategy;
    const { phase, since } = fleet.status?.upgrade ?? {};
    const isStopped = phase === 'Paused' || phase === 'RolledBack';
    if (!paused && !isStopped && phase !== 'Canary') {
      throw failed(
        `No upgrade of ${name} is waiting, paused or rolled back.`,
        `To see its state: murmur upgrade status ${name}`,
      );
    }
    const continues = isStopped || !paused;
    await change(scope, fleet, {
      ...(paused ? { spec: { updateStrategy: { paused: null } } } : {}),
      ...(continues ? { metadata: { annotations: { [ANNOTATIONS.resumeUpgrade]: since } } } : {}),
    });
    if (phase === 'RolledBack') return `The upgrade of ${name} is tried again.`;
    return continues ? `The other validators of ${name} are updated now.` : `Updates of ${name} are resumed.`;
  });

/** Changes the spec back to an earlier revision, as `kubectl rollout undo` does it for a Deployment. */
export const upgradeUndo = (flags: UpgradeFlags & { readonly toRevision?: number }, io: Io): Promise<void> =>
  withFleet(flags, io, async (fleet, scope) => {
    const { name } = fleet.metadata;
    const revision = earlierRevision(fleet, flags.toRevision);
    const { patch, isPinned } = returnTo(fleet, revision);
    if (patch === undefined) return `${name} asks for revision ${revision.number} already.`;
    await change(scope, fleet, patch);
    return [
      `${name} returns to revision ${revision.number}, with image ${revision.image}.`,
      ...(isPinned
        ? [`Its spec names this image now. To follow the operator's image again, remove spec.template.spec.image.`]
        : []),
      ...(fleet.spec.updateStrategy.followRecommendedRelease ? ['It no longer follows the recommended release.'] : []),
      'If a tool applies this fleet from a file, make the same change there.',
    ].join('\n');
  });
