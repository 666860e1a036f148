import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';
import { parseIdentity } from '../../membership/index.ts';
import { encryption } from '../peers/encryption.ts';
import { connectionSettings, NODE_INFO } from '../peers/libp2p-node.ts';
import { sendRequest, streamTransport } from '../requests/ask.ts';
import type { RequestOptions } from '../types.ts';

/** A host, a TCP port and perhaps a peer id. A file from a stranger must not make a buyer dial other kinds, such as Unix sockets. */
const ENDPOINT = /^\/(?:ip[46]|dns[46]?)\/[^/]+\/tcp\/\d+(?:\/p2p\/[1-9A-HJ-NP-Za-km-z]{46,53})?$/;

/** Whether a text is an address at which a buyer can dial a validator. */
export function isEndpoint(text: string): boolean {
  try {
    return ENDPOINT.test(text) && multiaddr(text).getComponents().length > 0;
  } catch {
    return false; // a wrong host, port or peer id
  }
}

/** The peer of a buyer. It only dials, and answers no protocol. */
export interface BuyerNode extends AsyncDisposable {
  /** @param endpoint see {@link isEndpoint} @throws RequestError */
  request(endpoint: string, protocol: string, bytes: Uint8Array, options: RequestOptions): Promise<Uint8Array>;
}

/** @param identity the private key whose peer id a job names @throws MalformedKeyError */
export async function startBuyerNode(identity: Uint8Array): Promise<BuyerNode> {
  const node = await createLibp2p({
    privateKey: parseIdentity(identity).privateKey,
    nodeInfo: NODE_INFO,
    transports: [tcp()],
    connectionEncrypters: [encryption()],
    streamMuxers: [yamux()],
    connectionManager: connectionSettings,
    connectionMonitor: { enabled: false },
  });
  /** One for each endpoint, shared by requests at the same time. */
  const dials = new Map<string, ReturnType<typeof node.dial>>();
  const connect = async (endpoint: string) => {
    const dial = dials.get(endpoint) ?? node.dial(multiaddr(endpoint));
    dials.set(endpoint, dial);
    const connection = await dial.catch((error: unknown) => {
      dials.delete(endpoint);
      throw error;
    });
    if (connection.status !== 'open' && dials.get(endpoint) === dial) dials.delete(endpoint);
    return connection;
  };
  return {
    request: (peer, protocol, bytes, options) => {
      const transport = streamTransport(protocol, () => connect(peer));
      return sendRequest({ peer, protocol, bytes, options, transport, onInteraction: () => undefined });
    },
    [Symbol.asyncDispose]: async () => node.stop(),
  };
}
