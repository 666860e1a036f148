import { shortErrorMessage } from '../../../lib/base/index.ts';
import { errorCode } from '../../../lib/disk/index.ts';
import type { Member } from '../../membership/index.ts';
import { ClosedBeforeHelloError } from '../peers/greeter.ts';
import { RequestError } from '../requests/request-error.ts';
import { HopError } from './transport/hop-error.ts';
import { hopProblem } from './transport/hop-problems.ts';

/** Why a seat without an address is not connected. */
export const ONLY_DIALS =
  'it has no address and does not dial this seat; it may not be running, or cannot reach our address; if both sides only dial, one has to expose a seat';

export const BLOCKED = 'its owner is blocked here; remove it from spec.blocked of the Network to connect again';

/** Why a dial or its hello failed, and how to fix that. Nothing that the other side has sent is quoted. */
export function dialProblem(error: unknown, { addresses }: Pick<Member, 'addresses'>): string {
  const at = addresses.map(hostAndPort).join(' or ');
  const errors = causesOf(error);
  // Of several addresses, the one that got furthest says the most.
  const found = PROBLEMS.find(({ is }) => errors.some(is));
  const hop = errors.find((one) => one instanceof HopError);
  if (hop !== undefined && !PROBLEMS.slice(0, OF_SEATS).some((one) => one === found)) return hopProblem(hop, at);
  return found?.say(at) ?? `cannot connect to ${at}: ${shortErrorMessage(errors[0] ?? error)}`;
}

/** libp2p has an error for each address, and Node one for each IP address of a name. */
const causesOf = (error: unknown): readonly unknown[] =>
  error instanceof AggregateError ? error.errors.flatMap(causesOf) : [error];

const hostAndPort = (address: string): string => {
  const [, , host = '', , port = ''] = address.split('/');
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
};

const hasName = (error: unknown, ...names: readonly string[]): error is Error =>
  error instanceof Error && names.includes(error.name);
const hasCode = (error: unknown, ...codes: readonly string[]): boolean => codes.includes(errorCode(error) ?? '');
const isRefusal = (error: unknown, code: string): boolean => error instanceof RequestError && error.code === code;
const isHandshake = (error: unknown): error is Error => hasName(error, 'EncryptionFailedError');

export const isOtherPeer = (error: unknown): boolean =>
  isHandshake(error) && error.message.includes('does not match expected remote identity');

export const isTimeout = (error: unknown): boolean =>
  hasName(error, 'TimeoutError', 'AbortError') ||
  hasCode(error, 'ETIMEDOUT') ||
  (error instanceof RequestError && error.kind === 'timeout') ||
  (isHandshake(error) && /operation was aborted/i.test(error.message));

/** The seat has proven its identity, and has closed the connection when it learnt ours. */
const isClosedOnUs = (error: unknown): boolean =>
  (error instanceof RequestError && error.kind === 'unreachable') || error instanceof ClosedBeforeHelloError;

const OR_PROXY = '. If this site connects through a proxy, put HTTPS_PROXY into the Secret of spec.proxy';

/** The first problems are those in which a seat has answered. */
const OF_SEATS = 4;

const PROBLEMS: readonly { is(error: unknown): boolean; say(at: string): string }[] = [
  {
    is: (error) => isRefusal(error, 'wrong-network'),
    say: (at) => `the seat at ${at} is in another network; both owners have to join with the same first agreement`,
  },
  {
    is: (error) => isRefusal(error, 'no-common-version'),
    say: (at) => `the seat at ${at} has no protocol version in common with this one; upgrade the older release`,
  },
  {
    is: isClosedOnUs,
    say: (at) =>
      `the seat at ${at} does not admit this one, which is not in their agreement or is blocked by them; ask its owner to check murmur network status`,
  },
  {
    is: isOtherPeer,
    say: (at) => `another peer answers at ${at}; correct the address in spec.addresses of the Network`,
  },
  {
    is: (error) => (isHandshake(error) && !isTimeout(error)) || hasCode(error, 'ECONNRESET'),
    say: (at) => `${at} accepts connections, but no seat answers there; check the port, and that the seat is running`,
  },
  {
    is: (error) => hasCode(error, 'ECONNREFUSED'),
    say: (at) => `${at} refuses the connection; check the port, and that its owner has joined and the seat is running`,
  },
  {
    is: isTimeout,
    say: (at) =>
      `the connection to ${at} timed out; check the address, and the firewalls and NetworkPolicies of both sides${OR_PROXY}`,
  },
  {
    is: (error) => hasCode(error, 'EHOSTUNREACH', 'ENETUNREACH'),
    say: (at) =>
      `there is no route to ${at}; check the address, and that pods may connect out of the cluster${OR_PROXY}`,
  },
  {
    is: (error) => hasCode(error, 'ENOTFOUND', 'EAI_AGAIN', 'EAI_FAIL', 'ENODATA'),
    say: (at) =>
      `the name of ${at} does not resolve; check DNS, or set another address in spec.addresses of the Network${OR_PROXY}`,
  },
];
