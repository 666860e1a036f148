import { rm } from 'node:fs/promises';
import path from 'node:path';
import type { AdapterPin } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { namesIn } from '../../lib/disk/index.ts';
import type { OpenUpload } from '../../ml/data/index.ts';
import { grantsOf, hubFetcher } from '../../ml/downloads/index.ts';
import { filesBytes, type HubFetch, servedLora } from '../../ml/pretrained/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { keptModels } from '../duties.ts';
import { reachOf } from '../model-limits.ts';
import { adapterSourceOf } from '../pretrained/sources.ts';
import type { BaseSource } from '../pretrained/types.ts';
import type { Service } from '../service.ts';
import { NO_FOOTPRINT, refusalOf } from '../volume/budget.ts';
import { answerAdapters, peerSource } from './adapter-peers.ts';
import { StoredAdapter } from './stored-adapter.ts';

const READY_POLL_MS = 100;

export interface Adapters extends Service {
  readonly bases: BaseSource;
}

export interface AdaptersComponents
  extends Pick<
    ValidatorContext,
    'options' | 'world' | 'log' | 'state' | 'overlay' | 'charter' | 'roster' | 'limitsOf' | 'events'
  > {
  readonly uploads?: OpenUpload | undefined;
  readonly bases: BaseSource;
}

/**
 * Keeps the files of `architecture.pretrained.adapter`. They are no part of the base, so that all adapters of a base share it.
 * Its `bases` are ready only together with their adapters.
 */
export function buildAdapters(components: AdaptersComponents, opened: AsyncDisposableStack): Adapters {
  const { options, overlay, roster, world, log, bases, events } = components;
  const { volume } = components.state;
  const hubs = opened.use(hubFetcher(options.env));
  const folders = path.resolve(options.stateDir, 'adapters');
  const stored = new Map<string, StoredAdapter>();
  const pretrainedOf = (uid: string) =>
    components.charter()?.models.find((one) => one.uid === uid)?.spec.architecture.pretrained;

  const start = ({ uid, name }: CharterModel, pin: AdapterPin): StoredAdapter =>
    new StoredAdapter({
      pin,
      onChange: () => events.emit('news'),
      root: path.join(folders, uid),
      monotonic: world.monotonic,
      log: log.child({ model: name }),
      lora: servedLora(pin, pretrainedOf(uid)?.lora),
      refusal: () => refusalOf(volume.budget(), `adapter/${uid}`),
      sources() {
        const reach = reachOf(components.charter(), uid, components.limitsOf(uid));
        const fetch: HubFetch = (url, request) => hubs.fetch(url, request, reach);
        return [
          adapterSourceOf(pretrainedOf(uid) ?? {}, options.mounts, fetch, grantsOf(options, reach), components.uploads),
          ...roster.withServers.peers().map((peer) => peerSource(overlay, peer, pin)),
        ];
      },
    });

  const sync = async (): Promise<void> => {
    const charter = components.charter();
    if (charter === undefined) return;
    const models = keptModels(components);
    for (const [uid, adapter] of stored) {
      if (deepEqual(models.find((one) => one.uid === uid)?.pin?.adapter, adapter.pin)) continue;
      stored.delete(uid);
      await adapter.stop();
    }
    for (const model of models) {
      if (model.pin?.adapter === undefined) continue;
      if (!stored.has(model.uid)) stored.set(model.uid, start(model, model.pin.adapter));
      const found = bases.state(model);
      if (found?.kind === 'ready') stored.get(model.uid)?.advance(found.base.folder);
    }
    const named = new Set([...charter.models, ...(charter.unreadable ?? [])].map(({ uid }) => uid));
    for (const uid of await namesIn(world.disk, folders))
      if (!named.has(uid)) await rm(path.join(folders, uid), { recursive: true, force: true });
  };

  const state: BaseSource['state'] = ({ uid }) => {
    const [found, adapter] = [bases.state({ uid }), stored.get(uid)];
    if (found?.kind !== 'ready' || pretrainedOf(uid)?.adapter === undefined) return found;
    if (adapter?.problem !== undefined) return { kind: 'failed', problem: adapter.problem };
    if (adapter?.isReady !== true) return { kind: 'pending', progress: 'getting its adapter' };
    return { kind: 'ready', base: { ...found.base, adapter: { ...adapter.pin, folder: adapter.folder } } };
  };
  const ready: BaseSource['ready'] = async (model, signal) => {
    for (; ; await world.sleep(READY_POLL_MS, signal)) {
      const found = state(model);
      if (found?.kind === 'ready') return found.base;
    }
  };
  const describe = ({ uid }: CharterModel) => {
    const problem = stored.get(uid)?.problem;
    return problem === undefined ? {} : { problem };
  };
  const fileOf = (digest: string): string | undefined =>
    [...stored.values()].flatMap(({ isReady, folder, pin }) =>
      pin.files.flatMap((file) => (isReady && file.digest === digest ? path.join(folder, file.path) : [])),
    )[0];

  answerAdapters(overlay, fileOf);
  volume.addDemands(() =>
    [...stored].map(([uid, { pin, isGranted }]) => ({
      kind: 'use',
      key: `adapter/${uid}`,
      peak: { ...NO_FOOTPRINT, files: filesBytes(pin) },
      present: { ...NO_FOOTPRINT, files: volume.bytesIn(path.join(folders, uid)) },
      models: 1,
      isGranted,
    })),
  );
  return {
    bases: { state, ready },
    loops: [{ what: 'follow the adapters of the charter', everyMs: 500, run: sync }],
    modelReport: describe,
    modelStatus: describe,
    stop: () => Promise.all([...stored.values()].map((adapter) => adapter.stop())),
  };
}
