/** Which jobs have room in a charter. This is decided before a Model is created or a bond is posted; see ADR 49. Pure. */

import { roundTrip } from '../../lib/codec/index.ts';
import type { Address, ChainView } from '../../market/chain/index.ts';
import {
  type CharterJob,
  MAX_CHARTER_JOBS,
  MAX_CHARTER_KEYS,
  MAX_CHARTER_MODELS,
  MAX_LEASES,
} from '../../network/membership/index.ts';
import type { Model } from '../kinds.ts';
import {
  type Described,
  describedBytesOf,
  describedOf,
  fittingModels,
  MAX_MODELS_BYTES,
  SHARED_BYTES,
} from '../model/charter-room.ts';
import type { Match } from './match.ts';

const KIB = 1024;
/** Upper bounds of the parts of a charter, in bytes. */
const BYTES = {
  /** Its member, its deposit, and its place in voting sets. */
  key: 512,
  /** Names, certified version and voting entries. With this size, the limit on bytes also keeps that on the number of models. */
  model: MAX_MODELS_BYTES / MAX_CHARTER_MODELS,
  shard: 128,
  holder: 56,
  lease: 112,
  /** A pin comes in a report, which has no more. */
  pin: 16 * KIB,
  /** The fields of a job besides its pays and bonds. */
  job: 768,
  payAndBond: 144,
} as const;

export interface Applicant {
  readonly entry: CharterJob;
  /** Absent if the view no longer has the job. */
  readonly match: Match | undefined;
  /** Its Model as it is, or as it will be created. */
  readonly model: Described | undefined;
}

export interface RoomOptions {
  readonly view: ChainView;
  readonly ourKeys: readonly Address[];
  /** The Models of the network that belong to no job. They come first. */
  readonly others: readonly Model[];
}

/** The ids of the jobs that fit. Each takes the room that it will need once all keys work on it. */
export function jobsWithRoom(applicants: readonly Applicant[], options: RoomOptions): ReadonlySet<number> {
  const { view, ourKeys, others } = options;
  const keys = view.keys.filter(({ limit, deposit }) => limit > 0 || (deposit && deposit.state !== 'Withdrawn')).length;
  const ranked = applicants
    .map((one) => {
      const bytes = entryBytes(one.entry, keys) + (one.model === undefined ? 0 : modelBytes(one.model, keys));
      return { id: one.entry.id, bytes, rank: rankOf(one, ourKeys), worth: Number(one.entry.earned) / bytes };
    })
    // To push out a result, a buyer has to pay more for each byte than that result has cost.
    .sort((a, b) => a.rank - b.rank || b.worth - a.worth || a.bytes - b.bytes || a.id - b.id);
  let left = Math.min(MAX_MODELS_BYTES, SHARED_BYTES - keys * BYTES.key);
  for (const model of fittingModels(others)) left -= modelBytes(describedOf(model), keys);
  const admitted = new Set<number>();
  for (const { id, bytes } of ranked) {
    if (bytes > left || admitted.size === MAX_CHARTER_JOBS) continue;
    left -= bytes;
    admitted.add(id);
  }
  return admitted;
}

/** The lowest gets room first. */
function rankOf({ entry: { bonded, isClosed }, match, model }: Applicant, ourKeys: readonly Address[]): number {
  const isBonded = bonded.length > 0 && !isClosed;
  // One owner can post any number of bonds. A job with neither bond nor model is the one that waits for its price.
  if (model === undefined) return bonded.length > 0 ? 4 + Number(isClosed) : 1;
  const isHeld = match?.job.storage?.holdings.some(({ key, state }) => state === 'Open' && ourKeys.includes(key));
  if (isHeld === true || (isBonded && match?.phase !== 'Paused')) return 0;
  if (match?.phase === 'Training') return 1;
  return isBonded ? 2 : 3;
}

/** The uid counts with the model. If a job grew when its Model is created, two jobs could push each other out for ever. */
function entryBytes({ model: _, ...entry }: CharterJob, keys: number): number {
  const listed = Math.max(entry.pays.length, entry.bonded.length);
  const bytes = listed > MAX_CHARTER_KEYS ? undefined : roundTrip(entry)?.bytes;
  return Math.max(bytes ?? Number.POSITIVE_INFINITY, entry.isClosed ? 0 : BYTES.job + keys * BYTES.payAndBond);
}

function modelBytes(model: Described, keys: number): number {
  const { architecture, learning, shards } = model.spec;
  const awaitsPin = architecture.pretrained !== undefined && model.status?.pretrained?.base === undefined;
  return (
    // Until the base is stored, the allowance stands for the pin, so that a job does not grow when that arrives.
    (describedBytesOf(awaitsPin ? { metadata: model.metadata, spec: model.spec } : model) ?? Number.POSITIVE_INFINITY) +
    (awaitsPin ? BYTES.pin : 0) +
    BYTES.model +
    shards.count * (BYTES.shard + Math.min(shards.replicas, keys) * BYTES.holder) +
    (learning.privacy === undefined ? 0 : MAX_LEASES * BYTES.lease)
  );
}

/** A job without room has no Model. It is not in training, so no bond is posted for it. */
export const withoutRoom = ({ job, phase }: Match): Match =>
  phase === 'Ended'
    ? { job, phase, message: 'It has ended, and the charter has no room to keep its Model.' }
    : { job, phase: 'Waiting', message: 'The charter has no room for it until other jobs end or Models are deleted.' };
