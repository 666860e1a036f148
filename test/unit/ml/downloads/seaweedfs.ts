// A real S3-compatible store on loopback. Tests that use this are `*.long.test.ts`.
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { vi } from 'vitest';
import type { Grant } from '../../../../src/api/index.ts';
import { grantsOf, openBucket } from '../../../../src/ml/downloads/index.ts';
import { freePort } from '../../../free-port.ts';
import { isCi } from '../../../missing-program.ts';
import { patient } from '../../../time-limits.ts';
import { granted, secretRef, signal } from './granted.ts';

const BUCKET = 'lake';
const KEYS = { AWS_ACCESS_KEY_ID: 'tester', AWS_SECRET_ACCESS_KEY: 'onlyForTheseTests' };

/** Tests are skipped on a machine that cannot install it. Under CI they run, and fail there. */
export const CAN_RUN_SEAWEEDFS = isCi() || spawnSync('micromamba', ['--version']).status === 0;

export interface SeaweedFs {
  readonly endpoint: string;
  /** The name of a bucket that exists. */
  readonly bucket: string;
  /** The data of a Secret that may do everything. */
  readonly keys: typeof KEYS;
  /** The options of a validator with these grants, to which the endpoint and the Secret are added. */
  granted(grants: readonly Grant[], mounts?: string): ReturnType<typeof granted>;
  /** Writes objects into the bucket, by their keys. */
  put(objects: Readonly<Record<string, string | Uint8Array>>): Promise<void>;
  stop(): Promise<void>;
}

export async function startSeaweedFs(): Promise<SeaweedFs> {
  const { stdout: program } = await promisify(execFile)('tools/seaweedfs.sh');
  const folder = await mkdtemp(join(tmpdir(), 'seaweedfs-'));
  const credentials = [{ accessKey: KEYS.AWS_ACCESS_KEY_ID, secretKey: KEYS.AWS_SECRET_ACCESS_KEY }];
  const identities = [{ name: 'tester', credentials, actions: ['Admin'] }];
  await writeFile(join(folder, 's3.json'), JSON.stringify({ identities }));
  const ports = { master: await freePort(), volume: await freePort(), filer: await freePort(), s3: await freePort() };
  const flags = [
    ...['-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false', '-master.peers=none', `-dir=${folder}`],
    ...['-s3', '-s3.config=s3.json', '-s3.port.iceberg=0', '-s3.localSocket=s3.sock', '-filer.localSocket=filer.sock'],
    ...['-master.volumeSizeLimitMB=64', '-volume.max=64', '-volume.minFreeSpace=0'],
    ...Object.entries(ports).flatMap(([part, port]) => [`-${part}.port=${port}`, `-${part}.port.grpc=${port + 1}`]),
  ];
  // Without the environment, from which it would take AWS keys.
  const child = spawn(program.trim(), ['server', ...flags], { cwd: folder, env: { HOME: folder }, stdio: 'ignore' });
  const exited = once(child, 'exit');
  const endpoint = `http://127.0.0.1:${ports.s3}`;
  const store: SeaweedFs = {
    endpoint,
    bucket: BUCKET,
    keys: KEYS,
    granted: (grants, mounts = folder) =>
      granted(
        grants.map((grant) => ({ endpoint, secretRef, ...grant })),
        KEYS,
        mounts,
      ),
    async put(objects) {
      const url = `s3://${BUCKET}`;
      await using bucket = await openBucket(url, 'write', grantsOf(await store.granted([{ url, write: true }])));
      for (const [key, content] of Object.entries(objects)) await bucket.put(key, Buffer.from(content), signal);
    },
    async stop() {
      child.kill('SIGKILL');
      await exited;
      // No flag moves these.
      for (const [part, port] of Object.entries(ports))
        await rm(`/tmp/seaweedfs-${part}-grpc-${port + 1}.sock`, { force: true });
      await rm(folder, { recursive: true });
    },
  };
  try {
    // The first object of an administrator creates the bucket.
    await vi.waitFor(() => store.put({ ready: 'yes' }), { timeout: patient(60_000), interval: 200 });
    return store;
  } catch (error) {
    await store.stop();
    throw error;
  }
}
