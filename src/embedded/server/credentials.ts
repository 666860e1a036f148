/** Authenticates users by bearer token. */
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';

/** A user, as shown by `kubectl auth whoami`. */
export interface User {
  readonly name: string;
  readonly uid?: string;
  readonly groups: readonly string[];
}

/** Returns the user of a token, undefined for an unknown token. Never throws. */
export type Authenticator = (token: string) => User | undefined;

/** Creates a random token. The caller stores it and writes it into the kubeconfig. */
export const newToken = (): string => randomBytes(32).toString('base64url');

const digest = (text: string): Buffer => createHash('sha256').update(text).digest();

/** Accepts this token as the administrator's. */
export function administrator(token: string): Authenticator {
  const expected = digest(token);
  const user: User = { name: 'kubernetes-admin', groups: ['system:masters', 'system:authenticated'] };
  return (given) => (timingSafeEqual(digest(given), expected) ? user : undefined);
}

/** Tries several credentials in order. */
export const anyOf =
  (...all: readonly Authenticator[]): Authenticator =>
  (token) => {
    for (const credentials of all) {
      const user = credentials(token);
      if (user !== undefined) return user;
    }
    return undefined;
  };

/** Returns the user of an `Authorization` header. */
export function userOf(authorization: string | undefined, credentials: Authenticator): User | undefined {
  const token = /^Bearer +([^\s]+) *$/i.exec(authorization ?? '')?.[1];
  return token === undefined ? undefined : credentials(token);
}
