/** How a new export goes on after `murmur rollback`. */
import { type Model, resolveVersion } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import type { Listed } from '../../client/cluster/list.ts';
import { presentEvaluation } from '../../client/train/ask-validators.ts';
import { deepEqual } from '../../lib/base/index.ts';
import type { Io } from '../io.ts';
import { patchModel } from '../versions/patch-model.ts';
import { unpinPatch } from '../versions/plans.ts';
import { candidateOf, isRolledBack, numberOf, pinOf } from '../versions/stored.ts';

/** A rollback that ends with the first version from the new data. */
export interface Rollback {
  /** CID of the pinned version. */
  readonly pin: string;
  /** CID of the version that would answer without the pin, before the new data were sent. */
  readonly avoided: string | undefined;
}

/** Only new data end a rollback. With the same ones, as from a script that runs every night, the bad version would come back. */
export function rollbackToEnd(before: Model | undefined, written: Model): Rollback | undefined {
  const pin = before && pinOf(before);
  if (before === undefined || pin === undefined || !isRolledBack(before)) return undefined;
  return deepEqual(before.spec.data, written.spec.data) ? undefined : { pin, avoided: candidateOf(before)?.cid };
}

/** Whether `learning.resumeFrom` is left over from a rollback that has ended. Each new export would start from that version again. */
export function hasOutdatedResume(model: Model): boolean {
  const { resumeFrom } = model.spec.learning;
  return resumeFrom !== undefined && resolveVersion(model.status, resumeFrom) !== pinOf(model);
}

/**
 * Removes the pin once the best version is from the new data. The gate then compares it with the version that was pinned.
 * @returns what was done; undefined if the Model stays as it is
 */
export async function endRollback(
  connection: Connection,
  { model, listed, rollback }: { readonly model: Model; readonly listed: Listed; readonly rollback: Rollback },
  io: Io,
): Promise<string | undefined> {
  const best = candidateOf(model);
  if (!isRolledBack(model) || pinOf(model) !== rollback.pin) return undefined;
  if (best === undefined || best.cid === rollback.avoided) return undefined;
  if (!('value' in (await presentEvaluation(connection, model, listed, best.cid, io)))) return undefined;
  await patchModel(connection, model, unpinPatch(model));
  return `The new data have a version, so the rollback to version ${numberOf(model, rollback.pin)} ends.`;
}
