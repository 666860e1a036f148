import { defined } from '../../lib/base/index.ts';
import { grantsOf, openBucket } from '../../ml/downloads/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { Service } from '../service.ts';
import { Backups } from './backups.ts';

const CHECK_MS = 1000;

export interface BackupComponents
  extends Pick<
    ValidatorContext,
    'options' | 'world' | 'log' | 'state' | 'overlay' | 'charter' | 'roster' | 'neighbours' | 'events'
  > {
  readonly stored: StoredVersions;
}

/** Writes the versions of Models with `backup` to their buckets. Of the validators that can, the one with the first peer id does. */
export function buildBackup(components: BackupComponents): Service {
  const { options, overlay, charter, neighbours, roster, state, world, log, events, stored } = components;
  const hasSaved = (peer: string, uid: string): boolean =>
    neighbours.report(peer)?.models.find((one) => one.uid === uid)?.backup?.state === 'saved';
  const backups = new Backups({
    charter,
    stored,
    read: (cid, signal, use) =>
      stored.withChunks(cid, signal, async (manifest, getChunk) => {
        const manifestBlock = await state.chunks.get(cid);
        if (manifestBlock === undefined)
          throw new Error('The version was deleted meanwhile. Wait for the next attempt.');
        return use({ manifest, manifestBlock, getChunk });
      }),
    // `backup` is a local field, so the URL is never that of another owner or of a buyer.
    open: (url) => openBucket(url, 'write', grantsOf(options)),
    isDoneByOther: (uid) => roster.validators().some(({ peerId }) => peerId < overlay.peerId && hasSaved(peerId, uid)),
    onNews: () => events.emit('news'),
    monotonic: world.monotonic,
    log,
  });
  const backupOf = (model: CharterModel) => defined({ backup: backups.reportOf(model) });
  const run = (until: AbortSignal) => backups.update(until);
  return {
    loops: [{ what: 'back up versions', everyMs: CHECK_MS, run }],
    modelReport: backupOf,
    modelStatus: backupOf,
  };
}
