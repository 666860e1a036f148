import { z } from 'zod';
import { bucketUrl } from '../grants.ts';
import { has } from '../rules.ts';
import { refuse } from './pretrained-rules.ts';

/** Where the best versions are written. */
export const backup = z.object({
  url: bucketUrl('backup.url').describe(
    'A folder for this Model alone, such as s3://models/loans. Validators need a grant for it with write: true.',
  ),
});

export const backupRules = refuse(
  ['backup'],
  {
    cel: has('architecture.pretrained.lora'),
    words: 'with architecture.pretrained.lora',
  },
  ', since adapters cannot be restored from it: remove it, and save them with murmur pull.',
);

/** A version in a backup. `sha256` is the digest of its manifest. */
export const SavedVersion = z.object({ age: z.int().min(0), sha256: z.string().regex(/^[0-9a-f]{64}$/) });
export type SavedVersion = z.output<typeof SavedVersion>;

/** The folder of a version below `backup.url`. */
export const backupFolderOf = ({ age, sha256 }: SavedVersion): string => `${age}-${sha256}`;

/** Reports are small, and have one such message for each Model. */
export const MAX_BACKUP_MESSAGE = 400;

/** What a validator has found or done. With `taken`, the last version in the backup is of another Model. */
export const BackupReport = z.discriminatedUnion('state', [
  SavedVersion.extend({ state: z.enum(['saved', 'taken']) }),
  z.object({ state: z.literal('failed'), message: z.string().max(MAX_BACKUP_MESSAGE) }),
]);
export type BackupReport = z.output<typeof BackupReport>;
