/** Admits users to a model's network, and undoes that if it fails. Needs write access to ConfigMaps in the cluster. */
import { USER_NAME } from '../../api/index.ts';
import { CommandError, failed, reasonOf, usageError } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import type { VerifiedCharter } from '../pull/read-charter.ts';
import { discardIdentity, type UserIdentity, userIdentity } from './identity.ts';
import type { ModelConnection } from './join-overlay.ts';
import { type Entry, removeEntry, waitForAdmission, writeEntry } from './membership.ts';

/** Name and duration of a membership. */
export interface MembershipOptions {
  readonly name: string;
  /** Milliseconds. */
  readonly for: number;
  /** Expected signer of the charter, if given with --authority. */
  readonly authority?: string | undefined;
}

/** Output, clock and abort signal. */
export type AdmissionIo = Pick<ClientIo, 'note' | 'now' | 'wait' | 'signal'>;

/** A user that is in the charter. */
export interface Admission {
  readonly identity: UserIdentity;
  readonly entry: Entry;
  readonly trusted: VerifiedCharter;
}

/** Checks a user's name. @throws CommandError if the operator would ignore the entry because of it */
export function checkName(name: string): void {
  if (USER_NAME.test(name)) return;
  throw usageError(
    `"${name}" is not a valid user name.`,
    'Use at most 63 letters, digits, "-", ".", "_" and "@", starting and ending with a letter or digit, such as jane.doe.',
  );
}

/** @throws CommandError if the Model does not accept data from users */
export function checkAcceptsUsers({ model, where }: Pick<ModelConnection, 'model' | 'where'>): void {
  if (model.spec.data?.users !== undefined) return;
  if (model.spec.code !== undefined)
    throw failed(
      `Model ${model.metadata.name} cannot take data from users, since its code reads its own rows.`,
      'Put the rows where the code reads them.',
    );
  const { name } = model.metadata;
  throw failed(
    `Model ${name} does not accept data from users.`,
    `To allow it: kubectl patch mdl ${name} ${where} --type merge -p '{"spec":{"data":{"users":{}}}}'`,
  );
}

/**
 * Writes a membership for a peer and waits until the charter includes it. Removes the membership of a new user again if that
 * fails, but keeps it if it only takes too long.
 * @throws CommandError
 */
export async function admitPeer(
  scope: ModelConnection,
  { peerId, isNew }: Pick<UserIdentity, 'peerId' | 'isNew'>,
  options: MembershipOptions,
  io: AdmissionIo,
): Promise<Omit<Admission, 'identity'>> {
  const { client, namespace, model, pods } = scope;
  const { network } = model.spec;
  const entry = { namespace, network, peerId, name: options.name, until: io.now() + options.for };
  await writeEntry(client, entry, io.signal);
  const from = { client, namespace, network, pod: pods[0] ?? '', authority: options.authority, signal: io.signal };
  try {
    return { entry, trusted: await waitForAdmission(from, entry, io) };
  } catch (error) {
    if (isNew && isRefusal(error, io)) await removeMembership(scope, entry, io);
    throw error;
  }
}

/** Like {@link admitPeer}, with the key in a file. Creates the file if it is missing, and deletes it again on failure. */
export async function admit(
  scope: ModelConnection,
  keyFile: string,
  options: MembershipOptions,
  io: AdmissionIo,
): Promise<Admission> {
  checkAcceptsUsers(scope);
  const identity = await userIdentity(keyFile);
  try {
    return { identity, ...(await admitPeer(scope, identity, options, io)) };
  } catch (error) {
    if (identity.isNew && isRefusal(error, io)) await discardIdentity(identity);
    throw error;
  }
}

/** Undoes the admission of a new user. Does nothing for someone who was already a user. */
export async function withdraw(
  scope: ModelConnection,
  { identity, entry }: Admission,
  io: Pick<ClientIo, 'note'>,
): Promise<void> {
  if (!identity.isNew) return;
  await removeMembership(scope, entry, io);
  await discardIdentity(identity);
}

/** Removes a membership. One that cannot be removed expires. */
export async function removeMembership(
  { client }: ModelConnection,
  entry: Entry,
  io: Pick<ClientIo, 'note'>,
): Promise<void> {
  try {
    await removeEntry(client, entry);
  } catch (error) {
    const until = new Date(entry.until).toISOString();
    io.note(`The membership of ${entry.peerId} could not be removed: ${reasonOf(error)}. It expires at ${until}.`);
  }
}

/** Whether admission has failed for good. After a timeout it may still succeed, and after Ctrl-C the user may continue. */
const isRefusal = (error: unknown, { signal }: Pick<ClientIo, 'signal'>): boolean =>
  !signal.aborted && !(error instanceof CommandError && error.kind === 'timedOut');
