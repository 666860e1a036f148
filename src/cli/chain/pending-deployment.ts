/** The record of a deployment that is under way, beside the file that it will become. */
import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { z } from 'zod';
import { failed } from '../../client/errors.ts';
import { jsonIfValid } from '../../lib/codec/index.ts';
import { readIfThere, realDisk, removeIfThere } from '../../lib/disk/index.ts';
import { type DeployProgress, hashSchema } from '../../market/chain/index.ts';
import type { Io } from '../io.ts';
import { writeJson } from './deployment-file.ts';

const recordSchema = z.object({
  /** Digest of all that must be the same to go on. */
  settings: z.string(),
  network: z.string(),
  progress: z.object({ nonce: z.int().min(0), hashes: z.array(z.array(hashSchema)).max(5) }),
});

export interface PendingDeployment {
  /** Both are missing unless an earlier run has sent something. */
  readonly network: string | undefined;
  readonly progress: DeployProgress | undefined;
  saver(network: string): (progress: DeployProgress) => Promise<void>;
  remove(): Promise<void>;
}

/** @throws CommandError if a deployment with other settings is under way */
export async function pendingDeployment(out: string, given: unknown, io: Io): Promise<PendingDeployment> {
  const name = `${out}.pending`;
  const path = resolve(io.folder, name);
  const text = JSON.stringify(given, (_, value) => (typeof value === 'bigint' ? String(value) : value));
  const settings = createHash('sha256').update(text).digest('hex');
  const stored = await readIfThere(realDisk, path);
  const record = jsonIfValid(stored, recordSchema);
  if (stored !== undefined && record?.settings !== settings) {
    throw failed(
      `${name} records a deployment that was interrupted, with another chain, wallet, flags, validators or release.`,
      'Repeat the earlier command. Or delete that file to start again: the gas is then lost, but no tokens.',
    );
  }
  return {
    network: record?.network,
    progress: record?.progress,
    saver: (network) => (progress) => writeJson(name, { settings, network, progress }, io),
    remove: () => removeIfThere(realDisk, path),
  };
}
