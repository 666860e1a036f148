/** The file that `murmur worker invite` writes and `murmur worker run` reads. Pure. */
import { z } from 'zod';
import { USER_NAME } from '../../api/index.ts';
import { isRecord } from '../../lib/base/index.ts';
import { MalformedKeyError, parseIdentity } from './identity.ts';
import { addressText, nameText, networkText, peerIdText, uidText } from './schemas.ts';

const VERSION = 'murmuration.dev/worker-invitation/v1';
const KIND = 'WorkerInvitation';

/** Maximum number of validators that an invitation names. */
export const MAX_WORKER_HOSTS = 16;

/** All that a worker needs. Anyone who has it is that worker, until it expires or is revoked. */
export interface WorkerInvitation {
  /** `namespace/network`. */
  readonly network: string;
  /** Name of the Model. */
  readonly model: string;
  /** Its uid in the charter. */
  readonly modelUid: string;
  /** Name of the worker. */
  readonly name: string;
  readonly until: Date;
  /** Multiaddrs without a peer id. Each leads to one of `hosts`, and to another one after that has failed. */
  readonly addresses: readonly string[];
  /** Peer ids of the validators that may answer there. */
  readonly hosts: readonly string[];
  /** Private key of the worker, in libp2p protobuf form. */
  readonly identity: Uint8Array;
}

/** The text is not a worker's invitation. The message contains no part of it. */
export class WorkerInvitationError extends Error {
  override readonly name = 'WorkerInvitationError';
}

const fields = z.object({
  network: networkText,
  model: nameText.regex(/^[a-z0-9.-]+$/),
  modelUid: uidText,
  name: z.string().regex(USER_NAME),
  until: z.iso.datetime({ offset: true }).transform((text) => new Date(text)),
  addresses: z
    .array(addressText.regex(/^\/(ip[46]|dns[46]?)\/[-\w.:]+\/tcp\/\d+$/))
    .min(1)
    .max(8),
  hosts: z.array(peerIdText).min(1).max(MAX_WORKER_HOSTS),
  identity: z.base64().transform((text) => new Uint8Array(Buffer.from(text, 'base64'))),
});

/** The public part of an invitation: which Model, and where its host is. An offer of work has it too. */
export type WorkerPlace = Omit<WorkerInvitation, 'name' | 'until' | 'identity'>;
export const workerPlaceSchema: z.ZodType<WorkerPlace> = fields.omit({ name: true, until: true, identity: true });

/** The text of the file. It is secret. */
export function workerInvitationText({ identity, ...plain }: WorkerInvitation): string {
  const json = { apiVersion: VERSION, kind: KIND, ...plain, identity: Buffer.from(identity).toString('base64') };
  return `${JSON.stringify(json, null, 2)}\n`;
}

/** Does not check whether it has expired. @throws WorkerInvitationError */
export function parseWorkerInvitation(text: string): WorkerInvitation {
  const json = objectIn(text);
  if (json.kind === 'Invitation')
    throw new WorkerInvitationError('This invitation is for a user. Ask for one of murmur worker invite.');
  if (json.kind !== KIND)
    throw new WorkerInvitationError('This is not an invitation. Use the whole file of murmur worker invite or enlist.');
  if (json.apiVersion !== VERSION)
    throw new WorkerInvitationError('This invitation is of another release. Install the release that the fleet runs.');
  return parseWithIdentity(fields, json, damaged);
}

/** Checks the fields of a file with a private key. @throws the error of `invalid`, which gets only the name of a field */
export function parseWithIdentity<T extends { readonly identity: Uint8Array }>(
  schema: z.ZodType<T>,
  json: unknown,
  invalid: (field: string) => Error,
): T {
  const { success, data, error } = schema.safeParse(json);
  if (!success) throw invalid(String(error.issues[0]?.path[0]));
  try {
    parseIdentity(data.identity);
  } catch (cause) {
    throw cause instanceof MalformedKeyError ? invalid('identity') : cause;
  }
  return data;
}

const damaged = (field: string): Error =>
  new WorkerInvitationError(`The invitation is damaged: "${field}" is not valid. Ask for the file again.`);

function objectIn(text: string): Readonly<Record<string, unknown>> {
  try {
    const json: unknown = JSON.parse(text.trim());
    return isRecord(json) ? json : {};
  } catch {
    return {}; // The parser's message would quote the key.
  }
}
