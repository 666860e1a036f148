import { z } from 'zod';
import { USER_ENTRY_FIELDS, USER_NAME } from '../../api/index.ts';
import type { ConfigMap } from '../../lib/kube/index.ts';
import type { Member } from '../../network/membership/index.ts';
import { peerIdText } from '../../network/membership/index.ts';

/** Maximum number of users in a network, since the size of a charter is limited. */
export const MAX_USERS = 256;

const entrySchema = z.object({
  [USER_ENTRY_FIELDS.peerId]: peerIdText,
  [USER_ENTRY_FIELDS.name]: z.string().regex(USER_NAME),
  [USER_ENTRY_FIELDS.notAfter]: z.iso.datetime({ offset: true }),
});

/** The membership that a ConfigMap asks for; undefined if it is not valid. Times are unix seconds. */
function membershipOf({
  data,
}: ConfigMap): { readonly peerId: string; readonly name: string; readonly notAfter: number } | undefined {
  const parsed = entrySchema.safeParse(data ?? {});
  if (!parsed.success) return undefined;
  const { peerId, name, notAfter } = parsed.data;
  return { peerId, name, notAfter: Math.floor(Date.parse(notAfter) / 1000) };
}

/**
 * The users to admit: those whose membership has not ended, oldest ConfigMaps first. Invalid ConfigMaps and peers that are
 * members already are skipped.
 * @param nowSeconds unix seconds
 */
export function usersOf(
  entries: readonly ConfigMap[],
  taken: ReadonlySet<string>,
  nowSeconds: number,
  maxUsers = MAX_USERS,
): readonly Member[] {
  const users = new Map<string, Member>();
  for (const made of entries.toSorted((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1))) {
    if (users.size >= maxUsers) break;
    const membership = made.metadata.deletionTimestamp === undefined ? membershipOf(made) : undefined;
    if (membership === undefined || membership.notAfter <= nowSeconds) continue;
    if (taken.has(membership.peerId) || users.has(membership.peerId)) continue;
    users.set(membership.peerId, { ...membership, stakeKey: '', weight: 0, role: 'user', addresses: [] });
  }
  return [...users.values()].toSorted((a, b) => (a.peerId < b.peerId ? -1 : 1));
}

export const HOUR_MS = 3_600_000;

/** Milliseconds until the next membership ends, at most an hour; undefined if there is none. */
export function untilNextEnd(members: readonly Member[], nowMs: number): number | undefined {
  const ends = members.flatMap(({ role, notAfter }) => (role === 'user' ? notAfter * 1000 - nowMs : []));
  const next = Math.min(...ends.filter((left) => left > 0));
  return Number.isFinite(next) ? Math.min(next + 1000, HOUR_MS) : undefined;
}

const orderOf = ({ metadata }: ConfigMap): string => `${metadata.creationTimestamp ?? ''} ${metadata.name}`;
