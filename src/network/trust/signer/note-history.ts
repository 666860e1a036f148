/**
 * The votes that a key has signed for notes of common rounds. They have no order, so none can be forgotten. They are lines in up to 256
 * files, of which a vote reads one.
 */
import { createHash } from 'node:crypto';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readIfThere, realDisk, syncFolder } from '../../../lib/disk/index.ts';
import { DoubleVoteError, type Intent } from './protection-errors.ts';

/**
 * Writes a vote to the disk, unless it contradicts an earlier one. Calls for one folder must not overlap.
 * @param dir the folder of the protection store
 * @throws DoubleVoteError, or the disk's error
 */
export async function recordNote(dir: string, intent: Intent): Promise<void> {
  const { network, model, age, version } = intent;
  const digest = createHash('sha256')
    .update(JSON.stringify([network, model, age]))
    .digest('hex');
  const [folder, start] = [join(dir, 'notes'), `\n${digest.slice(2, 34)} `];
  const file = join(folder, digest.slice(0, 2));
  const lines = Buffer.from((await readIfThere(realDisk, file)) ?? []).toString('latin1');
  // A line without its full stop was cut by a crash, so its vote was never signed.
  const signed = new RegExp(`${start}(\\w+)\\.`).exec(lines)?.[1];
  if (signed !== undefined && signed !== version) throw new DoubleVoteError(intent, { age, version: signed });
  await realDisk.mkdir(folder, { recursive: true });
  // A known line is synced again, since that may have failed.
  await appendFile(file, signed === undefined ? `${start}${version}.` : '', { mode: 0o600, flush: true });
  await syncFolder(realDisk, folder);
}
