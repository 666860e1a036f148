import { chmod, rm } from 'node:fs/promises';
import { nameFlag } from '../../client/cluster/find-kubeconfig.ts';
import { failed } from '../../client/errors.ts';
import { identityOf, proxyDigestOf, startCluster } from '../../embedded/index.ts';
import { aborted, systemClock } from '../../lib/base/index.ts';
import { makeFolderSync } from '../../lib/disk/index.ts';
import { type ClusterPaths, clusterPaths, movedFromCache } from '../cluster/embedded-paths.ts';
import { stopProcess } from '../cluster/embedded-process.ts';
import { fileLog } from '../cluster/file-log.ts';
import { ownImage, ownImageEnv, ownRepository } from '../cluster/own-image.ts';
import { podProgram } from '../cluster/pod-program.ts';
import { claim, rewrite, runningProcess } from '../cluster/process-record.ts';
import { writeKubeconfig } from '../cluster/write-kubeconfig.ts';
import type { Io } from '../io.ts';
import { UNIT_VARIABLE } from '../systemd/unit-file.ts';
import { refuseIfUnit } from '../systemd/use-unit.ts';
import { podLogger } from './pod-logger.ts';

/** Flags of `murmur cluster`. */
export interface ClusterCommandFlags {
  readonly name: string;
  readonly stop?: boolean;
  readonly debug?: boolean;
}

/** Runs an embedded cluster until it is stopped. `murmur up` starts this command in the background, and so does systemd. */
export async function cluster({ name, stop, debug }: ClusterCommandFlags, io: Io): Promise<void> {
  const found = clusterPaths(name, io.env);
  if (stop === true) {
    await refuseIfUnit(found, io.env);
    await stopProcess(found, io);
    return io.note(
      `The embedded cluster "${name}" is stopped, and keeps its data. To start it: murmur up --cluster embedded --no-manifest${nameFlag(name)}`,
    );
  }
  const log = podLogger('cluster', debug, io, fileLog(process.stdout.fd));
  const unit = io.env[UNIT_VARIABLE];
  const place = await placeOf(found, unit, io);
  makeFolderSync(place.folder);
  // A restored copy may have lost its modes. Pods inherit the mask, and their code may write to the machine's /tmp.
  await chmod(place.folder, 0o700);
  process.umask(0o077);
  // The folder that a unit has started in may have been replaced.
  if (place.folder !== found.folder) process.chdir(place.folder);
  const image = ownImage();
  const record = {
    pid: process.pid,
    identity: identityOf(process.pid, place.folder),
    unit,
    image,
    proxies: proxyDigestOf(io.env),
  };
  const other = await claim(place, record);
  if (other !== undefined) {
    throw failed(
      `The embedded cluster "${name}" is already running, as process ${other.pid}.`,
      `Use it, or delete it with: murmur down${nameFlag(name)}`,
    );
  }
  const command = await podProgram(image, io);
  const running = await startCluster({
    folder: place.folder,
    program: {
      name: 'murmur',
      command,
      env: ownImageEnv(io.env),
      images: (name) => name.split(/[:@]/)[0] === ownRepository,
      launcher: ['code', 'relay'],
    },
    env: io.env,
    clock: systemClock,
    random: Math.random,
    log,
  });
  await writeKubeconfig(place, running);
  await rewrite(place, { ...record, server: running.server });
  log.info({ server: running.server, kubeconfig: place.kubeconfig }, 'the cluster is running');
  await aborted(io.signal);
  await running.stop();
  await rm(place.record, { force: true });
}

/** A unit first stops the process that a command has started. A folder is never moved while a process uses it. */
async function placeOf(found: ClusterPaths, unit: string | undefined, io: Io): Promise<ClusterPaths> {
  const other = await runningProcess(found);
  if (other !== undefined && (other.unit !== undefined || unit === undefined)) return found;
  await stopProcess(found, io);
  return movedFromCache(found, io.env);
}
