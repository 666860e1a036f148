import { mkdir, rm } from 'node:fs/promises';
import { failed } from '../../client/errors.ts';
import { aborted, systemClock } from '../../lib/base/index.ts';
import { clusterPaths } from '../cluster/embedded-paths.ts';
import { fileLog } from '../cluster/file-log.ts';
import { ownImage, ownImageEnv, ownRepository } from '../cluster/own-image.ts';
import { podProgram } from '../cluster/pod-program.ts';
import { claim, rewrite } from '../cluster/process-record.ts';
import { writeKubeconfig } from '../cluster/write-kubeconfig.ts';
import type { Io } from '../io.ts';
import { podLogger } from './pod-logger.ts';

/** Flags of `murmur cluster`. */
export interface ClusterCommandFlags {
  readonly name: string;
  readonly debug?: boolean;
}

/** Runs an embedded cluster until it is stopped. `murmur up` starts this command in the background. */
export async function cluster({ name, debug }: ClusterCommandFlags, io: Io): Promise<void> {
  const log = podLogger('cluster', debug, io, fileLog(process.stdout.fd));
  const place = clusterPaths(name, io.env);
  await mkdir(place.folder, { recursive: true, mode: 0o700 });
  const image = ownImage();
  const record = { pid: process.pid, image };
  const other = await claim(place, record);
  if (other !== undefined) {
    throw failed(
      `The embedded cluster "${name}" is already running, as process ${other.pid}.`,
      `Use it, or delete it with: murmur down${name === 'murmuration' ? '' : ` --name ${name}`}`,
    );
  }
  const [command, { startCluster }] = await Promise.all([podProgram(image, io), import('../../embedded/index.ts')]);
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
