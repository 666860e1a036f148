import { z } from 'zod';
import { chainAddressText, count, uidText } from '../../membership/index.ts';

export const MAX_REPORTED_WORKERS = 64;
const KEY_LENGTH = 10;

/** The name of a worker in reports, which have no room for 256 peer ids. */
export const peerIdSuffix = (peerId: string): string => peerId.slice(-KEY_LENGTH);

const key = z.string().max(KEY_LENGTH);

const worker = z.object({
  key,
  /** `loading`: it gets the setup or the base. `waiting`: it has no place. `away`: it is not connected to this host. */
  state: z.enum(['loading', 'waiting', 'probation', 'working', 'away', 'dropped']),
  /** Its results that were accepted on this host, and their rows. */
  tasks: count,
  rows: count,
  late: count,
  replays: count,
  /** Why this host has dropped it. */
  reason: z.enum(['replay', 'malformed']).exactOptional(),
});

export const workersReport = z.object({
  connected: count,
  /** Those with a place that have passed their probation. */
  working: count,
  /** Accepted results, their rows, and replays on this host. They survive restarts and revocations. */
  tasks: count,
  rows: count,
  replays: count,
  /** The invited workers that this host has dropped. The operator marks them in the charter. */
  dropped: z.array(key).max(256),
  /** Connected ones first. The list is cut if the report is too large. */
  peers: z.array(worker).max(MAX_REPORTED_WORKERS),
  /** Why this host cannot use workers. */
  problem: z.string().max(300).exactOptional(),
});

/** What a host says about the workers of one Model. */
export type WorkersReport = z.output<typeof workersReport>;

/** More take turns. */
export const MAX_REPORTED_FORGERIES = 4;

export const forgeriesReport = z
  .array(z.object({ id: z.string().regex(/^[0-9a-f]{64}$/), key: chainAddressText, model: uidText, bytes: count }))
  .max(MAX_REPORTED_FORGERIES);

/** Evidence against a worker that the sender has examined: its SHA-256 and size, the worker's key, and the uid of the Model. */
export type ForgeryReport = Readonly<z.output<typeof forgeriesReport>[number]>;

/** Those after them have their turn when these are settled. */
export const MAX_CONFIRMED = 16;

export const verdictsReport = z.object({
  /** How many results it has yet to replay, to examine, or to pass on. */
  pending: count,
  /** The keys of the liable workers whose results have failed its own examination, in ascending order. */
  confirmed: z.array(chainAddressText).max(MAX_CONFIRMED),
  /** After a rollback: what the manifest of its newest version says. */
  newest: z.object({ age: count, rollbacks: count }).exactOptional(),
});

/** How far a validator is with the evidence against the workers of one Model. */
export type VerdictsReport = z.output<typeof verdictsReport>;
