import { z } from 'zod';
import { bucketUrl } from '../grants.ts';

/** Where the versions that answer are written. */
export const backup = z.object({
  url: bucketUrl('backup.url').describe(
    'A folder for this Model alone, such as s3://models/loans. Validators need a grant for it with write: true.',
  ),
});

/** A version in a backup. */
export const SavedVersion = z.object({
  age: z.int().min(0),
  /** The digest of its manifest. */
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  /** The commit of its pretrained base, if that is from a hub. A branch may have moved on when the version is restored. */
  revision: z
    .string()
    .regex(/^[0-9a-f]{40,64}$/)
    .exactOptional(),
});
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
