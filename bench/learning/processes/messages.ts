/**
 * Messages between the benchmark and a validator process, sent over Node's channel to child processes. The process gets a
 * ValidatorConfig (JSON) as its only argument, and ends when the channel closes, also if the benchmark was killed.
 *
 *     up -> paused -> go -> paused        leave at any time
 */

/** Configuration of a validator. All files and folders exist, except the charter. */
export interface ValidatorConfig {
  readonly name: string;
  /** Network to join. */
  readonly network: string;
  /** Peer id of the key that signs charters. */
  readonly authority: string;
  /** Folder with identity.key and stake.key, also used for state. */
  readonly folder: string;
  /** Path of the charter, which is written later. */
  readonly charter: string;
  /** Folder of volumes. */
  readonly mounts: string;
  /** Path of its own data file. */
  readonly ownData?: string | undefined;
  /** Whether it has the environment of the image and one core, and chooses its executor itself. Otherwise it computes on wasm. */
  readonly isLikeImage?: boolean | undefined;
  /** Multiaddr. Default: any port. */
  readonly listen?: string | undefined;
  /** Lifts that limit of one core. */
  readonly hasAllCores?: boolean | undefined;
  /** A script that calls `serve` of validator.ts, and its further arguments. Default: validator.ts itself. */
  readonly script?: readonly [path: string, ...given: string[]] | undefined;
  /** If set, a Recording is written, with the weights after each of these updates. */
  readonly recorded?: readonly number[] | undefined;
}

export type Command =
  /** Train until this total number of updates. Default: no limit. */
  | { readonly do: 'go'; readonly updates?: number }
  /** Save a checkpoint and end, as a pod does. */
  | { readonly do: 'leave' };

export type Event =
  /** It is listening and waits for its charter. */
  | {
      readonly event: 'up';
      readonly addresses: readonly string[];
      readonly url: string;
      readonly blocksUrl: string | undefined;
    }
  /** It has done all requested updates, and waits. */
  | { readonly event: 'paused' }
  | { readonly event: 'failed'; readonly why: string };

/** Milliseconds of CLOCK_MONOTONIC, which all processes share. */
export const monotonicMs = (): number => Number(process.hrtime.bigint()) / 1e6;
