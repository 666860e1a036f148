/** What answers a call on this validator, or why nothing does. */
import type { Servable, VersionId } from './types.ts';

/** This validator cannot answer now. */
export interface Unavailable {
  readonly kind: 'unavailable';
  readonly status: 404 | 503;
  readonly message: string;
  /** Whether waiting for a few seconds may help. */
  readonly isTransient: boolean;
  /** Whether the version is on its way: it is being looked for or loaded, and no attempt has failed. Requests wait for it. */
  readonly isPending?: boolean | undefined;
  /** Set if no other version may answer. */
  readonly cid?: string | undefined;
  /** Resolves when the attempt to load the version is over. */
  readonly loading?: Promise<void> | undefined;
}

/** The base of a pretrained model is missing, or cannot be loaded. */
export const withoutBase = (message: string, cid?: string): Unavailable => ({
  kind: 'unavailable',
  status: 503,
  message,
  isTransient: false,
  cid,
});

/** A version that can answer once it is loaded. */
export interface Unloaded {
  readonly kind: 'unloaded';
  readonly version: VersionId;
  /** Whether it is the served version, and was loaded here before. */
  readonly isAnnounced: boolean;
  readonly isLoading: boolean;
  /** Resolves when the attempt is over; undefined if other versions are loaded first. */
  readonly load: () => Promise<void> | undefined;
  readonly meanwhile: Unavailable;
}

/** What answers a call. */
export type Selection = { readonly kind: 'ready'; readonly servable: Servable } | Unloaded | Unavailable;
