/** Stands in for an overlay in tests that call the handlers of protocols directly. */
import { type Charter, isForeign } from '../../../../src/network/membership/index.ts';
import type { Overlay, ProtocolServer, RequestHandler } from '../../../../src/network/overlay/index.ts';
import { roleOfMember } from '../../../../src/network/overlay/peers/membership.ts';

export interface Handlers extends ProtocolServer {
  /** Gives the bytes of a request to the handler of a protocol. */
  call(protocol: { readonly id: string }, bytes: Uint8Array, from: string): Promise<Uint8Array>;
}

/** Keeps the handlers that are served. By default every peer is a validator. */
export function handlers(roleOf: Overlay['roleOf'] = () => 'validator'): Handlers {
  const served = new Map<string, RequestHandler>();
  return {
    roleOf,
    handle: (protocol, _options, handler) => void served.set(protocol, handler),
    call: ({ id }, bytes, from) => served.get(id)!(bytes, from, new AbortController().signal),
  };
}

/** The roles that the overlay of a seat gives to the members of a charter. */
export const rolesIn =
  (charter: Pick<Charter, 'joint' | 'members'>): Overlay['roleOf'] =>
  (peer) => {
    const member = charter.members.find(({ peerId }) => peerId === peer);
    return member && (isForeign(charter, member) ? 'seat' : roleOfMember(member));
  };
