import path from 'node:path';
import { checksumKey } from '../../lib/disk/index.ts';
import type { OpenUpload } from '../../ml/data/index.ts';
import { grantsOf, hubFetcher } from '../../ml/downloads/index.ts';
import type { HubFetch } from '../../ml/pretrained/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { isForVllm } from '../duties.ts';
import { reachOf } from '../model-limits.ts';
import type { Service } from '../service.ts';
import type { Demand } from '../volume/budget.ts';
import { Wakeup } from '../wakeup.ts';
import type { World } from '../world.ts';
import { answerBasePeers, basePeers } from './base-peers.ts';
import { Bases, type BasesOptions, type SharedBase } from './bases.ts';
import { keyOf } from './pretrained-model.ts';
import { limitedSourceOf, sourceOf } from './sources.ts';

export interface BasesComponents
  extends Pick<
      ValidatorContext,
      | 'options'
      | 'world'
      | 'idleness'
      | 'log'
      | 'state'
      | 'overlay'
      | 'charter'
      | 'roster'
      | 'neighbours'
      | 'topology'
      | 'limitsOf'
      | 'metrics'
      | 'events'
    >,
    Pick<BasesOptions, 'fetcher' | 'stagesOf'> {
  readonly uploads?: OpenUpload | undefined;
}

/** Gets and keeps the files of the pretrained models that the charter names. */
export function buildBases(components: BasesComponents, opened: AsyncDisposableStack): Bases {
  const { options, state, overlay, charter, roster, topology, neighbours, limitsOf, metrics, world, log, events } =
    components;
  const { fetcher, stagesOf } = components;
  const hubs = opened.use(hubFetcher(options.env));
  const { volume, chunks } = state;
  const folders = path.resolve(options.stateDir, 'bases');
  const caches = path.resolve(options.stateDir, 'converted', options.name);
  const demandsOf = ({ pin, stored, uses, models }: SharedBase): readonly Demand[] => {
    const key = keyOf(pin);
    const blocks = stored.chunkNames ?? stored.neededBlocks() ?? [];
    const present = {
      files: volume.bytesIn(path.join(folders, key)),
      converted: volume.bytesIn(path.join(caches, key)),
      chunks: blocks.reduce((sum, block) => sum + chunks.sizeOf(block), 0),
      adapters: models.reduce((sum, { uid }) => sum + volume.bytesIn(state.checkpoints(uid)), 0),
    };
    const { layout, layers, shareBytes, isGranted } = stored.room;
    return uses.demands({ key, pin, layout, layers, shareBytes, models, present, isGranted });
  };
  const bases: Bases = new Bases({
    overlay,
    charter,
    roster,
    neighbours,
    world,
    idleness: components.idleness,
    log,
    store: state.chunks,
    fetcher,
    stagesOf,
    ask: basePeers(overlay),
    volume,
    folders,
    caches,
    cacheKey: checksumKey(state.identity, 'converted'),
    isComputed: ({ uid, spec }) =>
      options.vllm === undefined ||
      !isForVllm(spec, limitsOf(uid) !== undefined) ||
      (spec.data !== undefined && options.role !== 'server'),
    source(pretrained, uid) {
      const limits = limitsOf(uid);
      const reach = reachOf(charter(), uid, limits);
      const fetch: HubFetch = (url, request) => hubs.fetch(url, request, reach);
      return limits
        ? limitedSourceOf(pretrained, options.mounts, fetch, limits, options.env)
        : sourceOf(pretrained, options.mounts, fetch, grantsOf(options, reach), components.uploads);
    },
    onReceived: (source, bytes) => metrics.pretrainedDownloadBytes.inc({ source }, bytes),
    onChange: () => events.emit('news'),
  });
  answerBasePeers(overlay, {
    store: chunks,
    shareOf: (key) => bases.list().find(({ pin }) => keyOf(pin) === key)?.stored.share,
    mayGet: (peer, cid) => topology().mayRead(peer, { kind: 'block', cid }),
  });
  volume.addDemands(() => bases.list().flatMap(demandsOf));
  return bases;
}

export function basesService(bases: Bases, { sleep }: Pick<World, 'sleep'>): Service {
  const wakeup = new Wakeup(sleep);
  return {
    onCharter: () => wakeup.wake(),
    loops: [{ what: 'follow the pretrained models of the charter', everyMs: 500, wakeup, run: () => bases.sync() }],
    stop: () => bases.stop(),
  };
}
