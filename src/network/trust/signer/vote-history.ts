import { z } from 'zod';
import { publicKeySchema, storedVersionSchema, versionFields } from '../schemas.ts';
import { ProtectionStore } from './protection.ts';
import { protectionFolder, protectionFolders } from './protection-folder.ts';

const voteSchema = z.strictObject({ ...versionFields, version: storedVersionSchema });

const historySchema = z.strictObject({
  format: z.literal('murmuration-vote-history'),
  v: z.literal(1),
  keys: z
    .array(
      z.strictObject({
        publicKey: publicKeySchema,
        /** Up to the lowest age of a model, everything counts as signed; above it, the listed ages. */
        votes: z.array(voteSchema).max(100_000),
      }),
    )
    .max(1000),
});

/** The slashing protection interchange file: what stake keys have signed. The format is described in docs/reference/protocols.md. */
export type VoteHistory = z.infer<typeof historySchema>;

/** The text is not a vote history. */
class MalformedHistoryError extends Error {
  override readonly name = 'MalformedHistoryError';
  readonly code = 'MalformedHistory';
}

/** @throws MalformedHistoryError */
export function parseHistory(text: string, where: string): VoteHistory {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (cause) {
    throw new MalformedHistoryError(`${where} is not JSON; use a file that \`murmur signer export\` has written`, {
      cause,
    });
  }
  const parsed = historySchema.safeParse(json);
  if (parsed.success) return parsed.data;
  const issue = parsed.error.issues[0];
  throw new MalformedHistoryError(
    `${where} is not a vote history: ${issue?.path.join('.') || 'the file'}: ${issue?.message ?? 'is not valid'}`,
  );
}

/** The history of all keys in a protection folder. A running signer is not affected. @throws ProtectionCorruptError */
export async function exportHistory(protectionDir: string): Promise<VoteHistory> {
  const keys = [];
  for (const { dir, publicKey } of await protectionFolders(protectionDir))
    keys.push({ publicKey, votes: [...(await ProtectionStore.read(dir, publicKey))] });
  return { format: 'murmuration-vote-history', v: 1, keys };
}

/** Merges a history into a protection folder. A signer that uses the folder stops signing. @throws ProtectionCorruptError */
export async function importHistory(protectionDir: string, { keys }: VoteHistory): Promise<void> {
  for (const { publicKey, votes } of keys) {
    const store = await ProtectionStore.open(await protectionFolder(protectionDir, publicKey), publicKey);
    await store.importVotes(votes);
    await store.stop();
  }
}
