import path from 'node:path';
import { isVolumeFull } from '../../lib/disk/index.ts';
import type { OpenUpload } from '../../ml/data/index.ts';
import { ChunkStore, DATA_PROTOCOL } from '../../network/chunks/index.ts';
import { type ModelReport, serve } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { step, VOLUME_FIX } from '../context/start-error.ts';
import type { Service } from '../service.ts';
import { NoRoomError, reservedBytes } from '../volume/budget.ts';
import { uploadOpener } from './open-upload.ts';
import { Replication } from './replication.ts';
import { Retention } from './retention.ts';
import { serveUploads } from './routes.ts';
import { UploadStore } from './upload-store.ts';
import { namesAllUploads, servedUploadsOf, sharedUploadOf, wantedUploads } from './wanted.ts';

const CHECK_MS = 2000;

/** The data that are sent to a training validator. See ADR 60. */
export interface Uploads extends Service {
  readonly open: OpenUpload;
}

export type UploadsComponents = Pick<
  ValidatorContext,
  'options' | 'world' | 'log' | 'state' | 'overlay' | 'charter' | 'roster' | 'events'
>;

/** @throws StartError */
export async function buildUploads(components: UploadsComponents, opened: AsyncDisposableStack): Promise<Uploads> {
  const { overlay, roster, world, log, events } = components;
  const store = await openStore(components, opened);
  const operators = (): readonly string[] =>
    (components.charter()?.members ?? [])
      .filter(({ role, peerId }) => role === 'observer' && overlay.peers().includes(peerId))
      .map(({ peerId }) => peerId);
  const replication = new Replication({
    store,
    network: overlay,
    sources: (from) => [...roster.peers(), ...(from === 'operator' ? operators() : [])],
    sleep: world.sleep,
    random: world.random,
    log,
  });
  serve(overlay, DATA_PROTOCOL, (cid, from) => {
    const among =
      overlay.roleOf(from) === 'server' ? (components.charter()?.models ?? []).flatMap(servedUploadsOf) : undefined;
    return store.readShared(cid.toString(), among);
  });
  const sweep = async (): Promise<void> => {
    const blocks = await store.sweep();
    if (blocks > 0) log.info({ blocks }, 'deleted data that no model names');
  };
  const stateOf = (upload: string): NonNullable<ModelReport['upload']>['state'] => {
    if (store.isWhole(upload)) return 'whole';
    const failure = replication.failure(upload);
    return failure instanceof NoRoomError || isVolumeFull(failure) ? 'noRoom' : 'incomplete';
  };
  return {
    open: uploadOpener(store, replication, world.sleep),
    // The operator must know at once that this validator has the only copy, since it may be deleted in the next second.
    gatewayRoutes: (http) => serveUploads(http, store, () => events.emit('news')),
    modelReport({ uid, spec }) {
      const cid = roster.withServers.self()?.role === 'server' ? undefined : sharedUploadOf(spec);
      const own = store.wanted.find(({ model, from }) => model === uid && from === 'client');
      return {
        ...(cid !== undefined && { upload: { cid, state: stateOf(cid) } }),
        ...(own !== undefined && !store.hasBegun(own.cid) && { lacksOwnFile: true }),
      };
    },
    onCharter(charter) {
      const models = charter.models.map(({ uid }) => uid);
      store.follow(wantedUploads(charter, overlay.peerId), namesAllUploads(charter, overlay.peerId), models);
      replication.check();
    },
    loops: [
      { what: 'repair uploads', everyMs: CHECK_MS, run: () => replication.check() },
      { what: 'delete uploads', everyMs: CHECK_MS, run: sweep },
    ],
    stop: () => replication.stop(),
  };
}

function openStore(
  { options, state: { volume, identity }, world, log }: UploadsComponents,
  opened: AsyncDisposableStack,
): Promise<UploadStore> {
  // Earlier releases serve every block below chunks/, and do not look here.
  const folder = path.join(options.stateDir, 'uploads');
  return step(`open the folder ${folder}`, VOLUME_FIX, async () => {
    const minFreeBytes = reservedBytes(volume.budget().space.totalBytes);
    const blocks = await ChunkStore.open(folder, { fs: world.disk, secret: identity, minFreeBytes, cacheBytes: 0 });
    opened.defer(() => blocks.close());
    return new UploadStore({ blocks, volume, retention: await Retention.open(path.join(folder, 'whole'), world, log) });
  });
}
