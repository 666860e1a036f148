import { z } from 'zod';
import { UserError } from '../../ml/user-protocol/index.ts';
import {
  addressText,
  decodeSignedCharter,
  encodeSignedCharter,
  nameText,
  networkText,
  openCharter,
  parseIdentity,
  peerIdText,
  type SignedCharter,
} from '../../network/membership/index.ts';
import { startPeer, type UserPeer } from './peer.ts';

/** Version of the format. */
const VERSION = 'murmuration.dev/invitation/v1';

/**
 * All that a person without permissions in the cluster needs to be a user of a model. It contains the user's private key: anyone who has
 * the invitation is that user, until it expires or the ConfigMap of the user is deleted.
 */
export interface Invitation {
  /** `namespace/network`. */
  readonly network: string;
  /** Name of the Model. */
  readonly model: string;
  /** Peer id of the key that signs charters. */
  readonly authority: string;
  /** Private key of the user, in libp2p protobuf form. */
  readonly identity: Uint8Array;
  /** End of the membership. */
  readonly until: Date;
  /** A charter that names the user. Newer ones are received from validators. */
  readonly charter: SignedCharter;
  /** Addresses of validators for clients outside of the cluster, by peer id; others are dialed at their charter addresses. */
  readonly addresses: Readonly<Record<string, string>>;
}

const base64 = z.base64().transform((text) => new Uint8Array(Buffer.from(text, 'base64')));
const invitationSchema = z.object({
  apiVersion: z.literal(VERSION),
  kind: z.literal('Invitation'),
  network: networkText,
  model: nameText,
  authority: peerIdText,
  until: z.iso.datetime().transform((text) => new Date(text)),
  addresses: z.record(peerIdText, addressText),
  identity: base64,
  charter: base64,
});

/** The text of an invitation, for a file. It is secret. */
export function invitationText({ identity, charter, until, ...plain }: Invitation): string {
  const json: z.input<typeof invitationSchema> = {
    apiVersion: VERSION,
    kind: 'Invitation',
    ...plain,
    until: until.toISOString(),
    identity: Buffer.from(identity).toString('base64'),
    charter: Buffer.from(encodeSignedCharter(charter)).toString('base64'),
  };
  return `${JSON.stringify(json, null, 2)}\n`;
}

/** @throws UserError `invitation` if the text is not an invitation; the message contains no part of it */
export function parseInvitation(text: string): Invitation {
  try {
    const { apiVersion: _, kind: __, charter, ...plain } = invitationSchema.parse(JSON.parse(text));
    parseIdentity(plain.identity);
    return { ...plain, charter: decodeSignedCharter(charter) };
  } catch {
    throw new UserError('invitation', 'This is not an invitation. Use the whole file that murmur user invite wrote.');
  }
}

/**
 * Joins the network that an invitation is for.
 * @throws UserError `invitation` if it has expired, or its charter is not signed by the authority
 */
export async function acceptInvitation(invitation: Invitation, now: () => number = Date.now): Promise<UserPeer> {
  const { network, authority, identity, until, charter, addresses } = invitation;
  if (until.getTime() <= now()) {
    throw new UserError('invitation', `The invitation expired at ${until.toISOString()}. Ask for a new one.`);
  }
  await openCharter(charter, { authority, network }).catch((cause: unknown) => {
    throw new UserError(
      'invitation',
      'The charter in the invitation is not signed by its authority. Ask for a new one.',
      {
        cause,
      },
    );
  });
  return startPeer({ network, authority, identity, charter, reach: async ({ peerId }) => addresses[peerId] });
}
