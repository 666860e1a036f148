/**
 * What a peer is to the one that it calls.
 * - `validator`, `server`, `operator`, `user`: a current member of the same owner. The charter calls the operator an `observer`.
 * - `seat`: a validator of another owner in a joint network
 */
export type PeerRole = 'validator' | 'server' | 'operator' | 'user' | 'seat';

/** Who may call a protocol, and what all other peers are told. */
export interface Callers {
  /**
   * The roles also decide where a protocol is offered. With `seat`, the joint node offers it too. A `buyer` is a peer that a job names, and
   * reaches only the joint node. A `worker` reaches only the node for workers.
   */
  readonly roles: readonly [PeerRole, ...PeerRole[]] | readonly ['buyer'] | readonly ['worker'];
  readonly refusal: { readonly code: string; readonly message: string };
  /**
   * Normally the role is checked first, before the request is decoded. With this flag it is checked last, so that other peers get the same
   * refusals as a caller that asks for something missing.
   */
  readonly isCheckedLast?: boolean;
}

/** Only peers with one of these roles may call. Others are refused as `not-allowed`, with this message. */
export function only(roles: Callers['roles'], message: string): Callers {
  return { roles, refusal: { code: 'not-allowed', message } };
}

/** All members of the same owner, including users. */
export const MEMBERS: Callers = only(['validator', 'server', 'operator', 'user'], 'only members may ask');

/** All members of the same owner, and the seats of other owners. */
export const MEMBERS_AND_SEATS: Callers = only(
  ['validator', 'server', 'operator', 'user', 'seat'],
  'only members and seats may ask',
);
