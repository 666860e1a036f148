import { type Logger, pino } from 'pino';
import { type Member, memoryCharterStore, type SignedCharter } from '../../network/membership/index.ts';
import { createOverlay, type Overlay } from '../../network/overlay/index.ts';

/** How a user's peer is started. */
export interface PeerInit {
  /** `namespace/network`. */
  readonly network: string;
  /** Peer id of the key that signs charters. */
  readonly authority: string;
  /** Private key in libp2p protobuf form. */
  readonly identity: Uint8Array;
  /** A charter that names this user. It also names the validators that are asked for a newer one. */
  readonly charter: SignedCharter;
  /** An address at which a validator can be dialed from here; undefined: its charter addresses. */
  readonly reach: (validator: Member, signal: AbortSignal) => Promise<string | undefined>;
  readonly log?: Logger | undefined;
}

/** A running peer of a user: the connection to the network that `User.open` needs. */
export interface UserPeer {
  readonly overlay: Overlay;
  readonly network: string;
  readonly reach: PeerInit['reach'];
  /** Leaves the network. Validators keep what they were sent until it expires. */
  close(): Promise<void>;
}

/** Joins the network. The peer dials others and accepts no connections itself. */
export async function startPeer({ network, authority, identity, charter, reach, log }: PeerInit): Promise<UserPeer> {
  const overlay = createOverlay({
    network,
    identity,
    authority,
    listen: [],
    charters: memoryCharterStore(charter),
    log: log ?? pino({ level: 'silent' }),
  });
  const close = (): Promise<void> => overlay.stop();
  try {
    await overlay.start();
  } catch (error) {
    await close();
    throw error;
  }
  return { overlay, network, reach, close };
}
