/** How commands treat a cluster that belongs to systemd: they use it, and never start, stop or replace its process. */
import { userInfo } from 'node:os';
import { failed } from '../../client/errors.ts';
import { type ClusterPaths, clusterExists } from '../cluster/embedded-paths.ts';
import { runningProcess } from '../cluster/process-record.ts';
import type { Io } from '../io.ts';
import { listUnits, type Unit, unitName, unitOf } from './units.ts';

const START_TIMEOUT_MS = 300_000;
const POLL_MS = 500;
/** The first restart may be that after an earlier crash. */
const MAX_RESTARTS = 2;

/**
 * Waits for the cluster if systemd runs it.
 * @returns undefined if it does not, so that the caller may start a process
 * @throws CommandError if the unit is stopped, fails, or runs another version
 */
export async function waitForUnit(
  paths: ClusterPaths,
  image: string,
  { env, now, wait, signal }: Pick<Io, 'env' | 'now' | 'wait' | 'signal'>,
): Promise<{ readonly server: string; readonly unit: string } | undefined> {
  const startedAt = now();
  let first: Unit | undefined;
  for (;;) {
    const record = await runningProcess(paths);
    if (record?.unit !== undefined && record.image !== image) throw otherVersion(record.unit, record.image, image);
    if (record?.unit !== undefined && record.server !== undefined) return { server: record.server, unit: record.unit };
    const units = await listUnits(env);
    const unit = unitOf(units, paths.folder);
    const id = unit?.id ?? record?.unit;
    if (id === undefined) return refuseSecond(units, paths, env);
    // Release 0.5.0 does not record its unit.
    if (record !== undefined && record.pid === unit?.pid && record.image !== image)
      throw otherVersion(id, record.image, image);
    if (unit?.isStarted === false) {
      // The unit is enabled for the next boot, and has not taken over yet.
      if (record?.image === image) return undefined;
      throw failed(
        `The embedded cluster "${paths.name}" belongs to the systemd unit ${id}, which is stopped.`,
        `Start it: sudo systemctl start ${id}`,
      );
    }
    first ??= unit;
    if ((unit?.restarts ?? 0) - (first?.restarts ?? 0) >= MAX_RESTARTS || now() - startedAt > START_TIMEOUT_MS)
      throw failed(`The systemd unit ${id} does not start its cluster.`, `Read its log: sudo journalctl -e -u ${id}`);
    await wait(POLL_MS, signal);
  }
}

const otherVersion = (unit: string, running: string, own: string) =>
  failed(
    `The systemd unit ${unit} runs ${running}, but this program is ${own}.`,
    `If murmur or Node has moved, write the unit again with \`murmur systemd\`. Otherwise: sudo systemctl restart ${unit}`,
  );

/** A user who has forgotten to become that of the site would get a second site, with new keys. */
function refuseSecond(units: readonly Unit[], paths: ClusterPaths, env: Io['env']): undefined {
  const other = units.find(({ id }) => id === unitName(paths.name));
  if (other === undefined || clusterExists(paths) || env.MURMURATION_CACHE !== undefined) return undefined;
  const use =
    other.user === userInfo().username
      ? 'set MURMURATION_CACHE to the folder above that'
      : `run murmur as its user: sudo -iu ${other.user}`;
  throw failed(
    `This machine has an embedded cluster "${paths.name}" already: the systemd unit ${other.id} runs it in ${other.folder}.`,
    `For a second cluster, set MURMURATION_CACHE to a new folder. To use the first, ${use}`,
  );
}

/** @throws CommandError if systemd would start the cluster again */
export async function refuseIfUnit(paths: ClusterPaths, env: Io['env']): Promise<void> {
  const id = (await runningProcess(paths))?.unit ?? unitOf(await listUnits(env), paths.folder)?.id;
  if (id === undefined) return;
  throw failed(
    `The embedded cluster "${paths.name}" belongs to the systemd unit ${id}, so nothing was changed.`,
    `Take it away from systemd, and run this again: sudo systemctl disable --now ${id}`,
  );
}
