/** The files that the commands of a study have written for other owners. People send them, so nobody here knows whether they have left. */
import { stat } from 'node:fs/promises';
import { basename } from 'node:path';
import type { Connection } from '../../../client/cluster/connection.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import { type JointNetwork, readNetwork } from '../joint-network.ts';
import type { OwnerProfiles } from './formats.ts';
import { type Notes, noteOf, writeNotes } from './notes.ts';

const MAX_FILES = 32;
const REPLACED = ' (replaced by a later file of this name)';

export type MailedFile = Notes['mailed'][number];

export const STATISTICS = ', and statistics of your columns';

export const agreementContent = (profiles: OwnerProfiles): string =>
  `the agreement with your signature${profiles.length === 0 ? '' : `, and statistics of the columns of ${profiles.map(({ owner }) => owner).join(', ')}`}`;

export const mailedFiles = (network: JointNetwork): readonly MailedFile[] => noteOf(network, 'mailed') ?? [];

/** An earlier file with other content stays listed, since it may have been sent too. @param mailed its `file` is an absolute path */
export async function recordMailed(
  connection: Connection,
  network: string,
  { file, ...mailed }: Omit<MailedFile, 'bytes'>,
): Promise<void> {
  const entry = { file: basename(file), ...mailed, bytes: (await stat(file)).size };
  const earlier = mailedFiles(await readNetwork(connection, network))
    .filter((one) => !deepEqual(one, entry))
    .map((one) =>
      one.file === entry.file && !one.contains.endsWith(REPLACED) ? { ...one, contains: one.contains + REPLACED } : one,
    );
  await writeNotes(connection, network, { mailed: [...earlier, entry].slice(-MAX_FILES) });
}
