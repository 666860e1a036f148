/** Whether a validator may leave without taking the last copies of uploads with it. Pure. */
import { modelUid } from '../../api/index.ts';
import type { Model } from '../kinds.ts';
import { isFresh, modelReport, type ReceivedReport } from '../reports/received-report.ts';
import { LOST_MS } from '../shard/candidates.ts';

export interface UploadWorld {
  /** Unix ms. */
  readonly now: number;
  /** The operator has listened for long enough to call a validator silent. */
  readonly listening: boolean;
  readonly models: readonly Model[];
  /** The last report of the leaving validator. */
  readonly own: ReceivedReport | undefined;
  /** It was stopped, and is about to report what its volume has. */
  readonly isReturning?: boolean;
  /** The last reports of the validators that stay and are not lost. */
  readonly others: () => readonly (ReceivedReport | undefined)[];
}

/** An upload that the leaving validator has, and that too few others have. */
export interface UploadHandover {
  /** Name of the Model. */
  readonly model: string;
  /** Others that have all of it and are reporting. */
  readonly copies: number;
  /** Others that should have it: `shards.replicas`, or all that have room if those are fewer. 0 if there is nowhere to copy it to. */
  readonly wanted: number;
  /** Some of the others have no room for it. */
  readonly lacksRoom: boolean;
}

/** Nobody waits for an upload that the leaving validator does not have, or no longer offers. Its own files are never passed on. */
export function uploadHandovers(world: UploadWorld): readonly UploadHandover[] {
  const { now, listening, models, own, isReturning, others } = world;
  return models.flatMap((model) => {
    const cid = (model.spec.code?.upload ?? model.spec.data?.source.upload)?.cid;
    if (cid === undefined) return [];
    const stateIn = (received: ReceivedReport | undefined) => {
      const upload = received && modelReport(received, modelUid(model))?.upload;
      return upload?.cid === cid ? upload.state : undefined;
    };
    const mayHaveIt = own === undefined ? !listening : now - own.at < LOST_MS && stateIn(own) === 'whole';
    if (!mayHaveIt && !isReturning) return [];
    const all = others();
    const withRoom = all.filter((received) => stateIn(received) !== 'noRoom');
    // Validators of release 0.4.0 fetch uploads too, but do not report on them.
    const copies = withRoom.filter(
      (received) => isFresh(received, now) && (stateIn(received) === 'whole' || !received.report.keepsHistory),
    ).length;
    const wanted = Math.min(model.spec.shards.replicas, withRoom.length);
    const isDone = copies >= Math.max(1, wanted);
    return isDone ? [] : [{ model: model.metadata.name, copies, wanted, lacksRoom: withRoom.length < all.length }];
  });
}
