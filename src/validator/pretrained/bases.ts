import { rm } from 'node:fs/promises';
import path from 'node:path';
import { type LayerRange, type PretrainedPin, REASONS } from '../../api/index.ts';
import { namesIn } from '../../lib/disk/index.ts';
import { versionOf, type WantedLayers } from '../../ml/downloads/index.ts';
import type { BaseModel } from '../../ml/learning/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ModelReport, PretrainedReport } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { keepersOf, keptModels } from '../duties.ts';
import type { Volume } from '../volume/volume.ts';
import type { BaseContext } from './base-context.ts';
import { otherBase, progressOf } from './base-messages.ts';
import { leastOf, unionOf } from './base-needs.ts';
import { BaseRoom } from './base-room.ts';
import { GrantedUses, type IsComputed } from './granted-uses.ts';
import { HeldBase } from './held-base.ts';
import { OwnShare } from './own-share.ts';
import { keyOf, PretrainedModel, type PretrainedModelOptions } from './pretrained-model.ts';
import { StoredBase } from './stored-base.ts';
import type { BaseSource, BaseState } from './types.ts';

const READY_POLL_MS = 100;

export interface BasesOptions
  extends Pick<ValidatorContext, 'overlay' | 'charter' | 'roster' | 'neighbours' | 'world' | 'idleness' | 'log'>,
    Pick<BaseContext, 'store' | 'fetcher' | 'ask' | 'onReceived' | 'onChange'>,
    Pick<BaseModel, 'cacheKey'>,
    Pick<PretrainedModelOptions, 'source'> {
  readonly volume: Pick<Volume, 'measure' | 'budget' | 'limitChunks' | 'makeRoom'>;
  /** The stages of a Model that run here. */
  readonly stagesOf: (model: CharterModel) => readonly LayerRange[];
  /** Has a folder for the files of each pin. */
  readonly folders: string;
  /** Has a folder for the converted weights of each pin. */
  readonly caches: string;
  readonly isComputed?: IsComputed;
}

/** The files of one pin, and the Models that name them. */
export interface SharedBase {
  readonly pin: PretrainedPin;
  readonly stored: StoredBase;
  readonly uses: GrantedUses;
  readonly models: readonly CharterModel[];
}

interface Running extends Omit<SharedBase, 'models'> {
  readonly held: HeldBase;
  readonly paths: Omit<BaseModel, 'cid'>;
  readonly stop: () => Promise<void>;
}

/** The pretrained models of the charter. Models with the same files share one folder. */
export class Bases implements BaseSource {
  readonly #options: BasesOptions;
  /** By uid. */
  readonly #models = new Map<string, PretrainedModel>();
  /** By the key of the pin. */
  readonly #running = new Map<string, Running>();
  readonly #startedAt: number;
  #isSettled = false;
  /** The keys that were kept when folders were last deleted. */
  #tidiedFor: string | undefined;

  constructor(options: BasesOptions) {
    this.#options = options;
    this.#startedAt = options.world.monotonic();
  }

  /** Whether it is known which bases are needed. Until then, none may be deleted. */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  /** The Models with `architecture.pretrained` that are kept here. */
  models(): readonly CharterModel[] {
    return keptModels(this.#options).filter(({ spec }) => spec.architecture.pretrained !== undefined);
  }

  list(): readonly SharedBase[] {
    return [...this.#running].map(([key, { pin, stored, uses }]) => ({
      pin,
      stored,
      uses,
      models: this.#naming(key).map(({ model }) => model),
    }));
  }

  state({ uid }: Pick<CharterModel, 'uid'>): BaseState | undefined {
    const model = this.#options.charter()?.models.find((one) => one.uid === uid);
    if (model?.spec.architecture.pretrained === undefined) return undefined;
    const { entry, running } = this.#find(model);
    const cid = running?.stored.holds(leastOf(model)) ? running.stored.saved?.cid.toString() : undefined;
    const problem =
      (cid === undefined ? running?.stored.problem : undefined) ?? entry?.problem ?? otherBase(model, cid);
    if (problem !== undefined) return { kind: 'failed', problem };
    if (running === undefined) return { kind: 'pending', progress: 'waiting for the validators to agree on its files' };
    if (cid === undefined || entry?.isInspected(running.paths.folder) !== true)
      return { kind: 'pending', progress: progressOf(running.stored.download) };
    if (running.uses.has(model)) return { kind: 'ready', base: { cid, ...running.paths } };
    const message = running.uses.refusal(model);
    if (message === undefined) return { kind: 'pending', progress: 'checking the room on the volume' };
    return { kind: 'failed', problem: { reason: REASONS.VolumeFull, message } };
  }

  async ready(model: Pick<CharterModel, 'uid'>, signal: AbortSignal): Promise<BaseModel> {
    for (; ; await this.#options.world.sleep(READY_POLL_MS, signal)) {
      const state = this.state(model);
      if (state?.kind === 'ready') return state.base;
    }
  }

  /** Whether these layers of a Model's base can be read here. */
  holds({ pin }: CharterModel, layers: WantedLayers): boolean {
    return pin !== undefined && this.#running.get(keyOf(pin))?.stored.holds(layers) === true;
  }

  /** The fields of a ModelReport that are about the base. */
  report(given: CharterModel): Pick<ModelReport, 'pretrained' | 'problem'> {
    const state = this.state(given);
    if (state === undefined) return {};
    // A task can still have the model of an earlier charter, in which it was not pinned.
    const model =
      this.models().find(({ uid, generation }) => uid === given.uid && generation === given.generation) ?? given;
    const { entry, running } = this.#find(model);
    const { verified, download } = running?.stored ?? {};
    // The stages of a pipeline are planned from the base, so it is reported only with the sizes of its layers.
    const sizes = model.spec.pipeline === undefined ? {} : entry?.sizes && { sizes: entry.sizes };
    const pretrained: PretrainedReport =
      model.pin === undefined
        ? { ...(entry?.found && { pin: entry.found }) }
        : {
            ...(download && { download }),
            ...(verified && sizes && { base: { ...versionOf(verified), ...sizes } }),
            ...(entry?.canChat && { chat: true }),
          };
    // A stage that cannot be stored stops neither the driver nor the other stages.
    const ofStage = running?.stored.holds(unionOf(this.#needsOf(model))) ? undefined : running?.stored.problem;
    const problem = state.kind === 'failed' ? state.problem : ofStage;
    return { pretrained, ...(problem && { problem }) };
  }

  /** What a peer last reported of these Models, in their present generation; undefined if it is not reporting. */
  reportsOf(peer: string, models: readonly CharterModel[]): readonly ModelReport[] | undefined {
    return this.#options.neighbours
      .report(peer)
      ?.models.filter((one) => models.some(({ uid, generation }) => one.uid === uid && one.generation === generation));
  }

  /** Follows the charter. Call it regularly, one call at a time. */
  async sync(): Promise<void> {
    const { roster, folders, volume, world } = this.#options;
    const charter = this.#options.charter();
    const isMember = roster.withServers.self() !== undefined;
    await this.#followModels();
    const pins = new Map<string, PretrainedPin>();
    for (const entry of this.#models.values()) {
      entry.search();
      if (entry.pin === undefined && entry.pretrained.claim !== undefined) entry.agreed = this.#agreed(entry);
      if (entry.pin !== undefined) pins.set(keyOf(entry.pin), entry.pin);
      const { running } = this.#find(entry.model);
      if (running?.stored.verified !== undefined) entry.inspect(running.paths.folder);
    }
    for (const [key, pin] of pins) {
      if (this.#running.has(key)) continue;
      const uses = await GrantedUses.open(path.join(folders, key, 'uses.bin'), world.disk, this.#options.isComputed);
      this.#running.set(key, this.#start(key, pin, uses));
    }
    for (const { stored, uses, models } of this.list()) if (stored.room.isGranted) uses.review(models, volume);
    // A Model that is not pinned yet, or that only a newer release can read, may turn out to need what is here.
    const unpinned = [...this.#models.values()].filter(({ pin }) => pin === undefined);
    const isKnown =
      isMember &&
      (charter?.unreadable ?? []).length === 0 &&
      unpinned.every(({ found, problem }) => (found ?? problem) !== undefined);
    if (isKnown)
      await this.#keepOnly([...pins.keys(), ...unpinned.flatMap(({ found }) => (found ? keyOf(found) : []))]);
    const isAllOpen = async () => (await namesIn(world.disk, folders)).every((key) => this.#running.has(key));
    this.#isSettled = charter !== undefined && (isKnown || (await isAllOpen()));
    for (const { uses } of this.#running.values()) await uses.save();
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#models.values(), ...this.#running.values()].map((one) => one.stop()));
  }

  async #followModels(): Promise<void> {
    const { source, world, onChange, log } = this.#options;
    const models = this.models();
    const stopping: Promise<void>[] = [];
    for (const [uid, entry] of this.#models) {
      const model = models.find((one) => one.uid === uid);
      if (model !== undefined && entry.covers(model)) entry.follow(model);
      else if (this.#models.delete(uid)) stopping.push(entry.stop());
    }
    for (const model of models) {
      const { pretrained } = model.spec.architecture;
      if (pretrained === undefined || this.#models.has(model.uid)) continue;
      const options = { source, monotonic: world.monotonic, onChange, log };
      this.#models.set(model.uid, new PretrainedModel(model, pretrained, options));
      this.#find(model).running?.stored.retryNow();
    }
    await Promise.all(stopping);
  }

  /** The files that were found here, if validators with more than half of the stake have found the same. */
  #agreed({ model, found }: PretrainedModel): PretrainedPin | undefined {
    const { overlay, roster } = this.#options;
    if (found === undefined) return undefined;
    let lead = 0;
    for (const { peerId, weight } of roster.validators()) {
      const pin = peerId === overlay.peerId ? found : this.reportsOf(peerId, [model])?.[0]?.pretrained?.pin;
      lead += pin !== undefined && keyOf(pin) === keyOf(found) ? weight : -weight;
    }
    return lead > 0 ? found : undefined;
  }

  #start(key: string, pin: PretrainedPin, uses: GrantedUses): Running {
    const { overlay, roster, folders, caches, cacheKey, store, volume, source, world, log } = this.#options;
    const [root, cache] = [path.join(folders, key), path.join(caches, key)];
    const held = new HeldBase({ root, cache, pin, store, disk: world.disk });
    const models = () => this.#naming(key).map(({ model }) => model);
    const needs = () => models().flatMap((model) => this.#needsOf(model));
    const stored = new StoredBase({
      ...this.#options,
      ...{ key, held, cache, needs },
      share: new OwnShare(path.join(root, 'share.bin'), world),
      room: new BaseRoom(key, volume, unionOf(needs())),
      peers: roster.withServers.peers,
      origins: () =>
        this.#naming(key).map(({ model, pretrained, pin: own = pin }) => ({
          from: pretrained.claim === undefined ? 'hub' : 'claim',
          // The same files may have another commit in another repository.
          open: () => {
            const origin = source(pretrained, model.uid);
            return { ...origin, read: (_pin, ...rest) => origin.read(own, ...rest) };
          },
        })),
      named: () => models().find(({ base }) => base !== undefined)?.base?.cid,
      keepers: () => ({
        self: overlay.peerId,
        validators: keepersOf(roster, models()),
        reportsOf: (peer) => this.reportsOf(peer, models()),
        uptime: world.monotonic() - this.#startedAt,
      }),
      log: log.child({ model: models()[0]?.name }),
    });
    this.#tidiedFor = undefined;
    const abort = new AbortController();
    const ended = stored.run(abort.signal);
    const stop = (): Promise<void> => {
      abort.abort();
      return ended;
    };
    return { pin, stored, uses, held, paths: { folder: held.files, cache, cacheKey, files: pin.files }, stop };
  }

  async #keepOnly(keys: readonly string[]): Promise<void> {
    const { folders, caches, world, volume, log } = this.#options;
    for (const [key, running] of this.#running) {
      if (keys.includes(key)) continue;
      this.#running.delete(key);
      await running.stop();
      await running.held.remove();
      volume.limitChunks();
    }
    if (this.#tidiedFor === keys.join()) return;
    for (const parent of [folders, caches]) {
      for (const name of await namesIn(world.disk, parent)) {
        if (keys.includes(name)) continue;
        await rm(path.join(parent, name), { recursive: true, force: true });
        log.info({ folder: path.join(parent, name) }, 'deleted a pretrained model that no Model names');
      }
    }
    this.#tidiedFor = keys.join();
  }

  #needsOf(model: CharterModel): readonly WantedLayers[] {
    return [leastOf(model), ...this.#options.stagesOf(model).map((layers) => [layers])];
  }

  #naming(key: string): readonly PretrainedModel[] {
    return [...this.#models.values()].filter(({ pin }) => pin !== undefined && keyOf(pin) === key);
  }

  /** The charter may be newer than the last {@link Bases.sync}. */
  #find(model: CharterModel): { readonly entry?: PretrainedModel; readonly running?: Running | undefined } {
    const entry = this.#models.get(model.uid);
    if (entry === undefined || !entry.covers(model)) return {};
    const pin = model.pin ?? entry.agreed;
    return { entry, running: pin && this.#running.get(keyOf(pin)) };
  }
}
