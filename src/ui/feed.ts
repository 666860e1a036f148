/** Watches a namespace and keeps what the page shows up to date, as JSON. */
import {
  KINDS,
  type Model,
  type ModelShard,
  type Network,
  type ValidatorFleet,
  type ValidatorNode,
} from '../api/index.ts';
import { type Clock, pause, type Random, silent } from '../lib/base/index.ts';
import {
  type AnyKind,
  Caches,
  type Client,
  defineKind,
  type Existing,
  Forbidden,
  type Kind,
  type KubeObject,
  type ReadStore,
  Unauthorized,
} from '../lib/kube/index.ts';
import { Broadcast } from './broadcast.ts';
import { CurveReader, type ReadCurves } from './curve-reader.ts';
import type { PageState, Trouble } from './page-state.ts';
import { troubleOf } from './trouble.ts';
import { type CoreEvent, type Listed, viewOf } from './view.ts';

/** What the page shows and where it comes from. */
export interface FeedOptions {
  /** With the viewer's own credentials. */
  readonly client: Client;
  /** Name of the cluster, for the title. */
  readonly cluster: string;
  readonly namespace: string;
  readonly readCurves: ReadCurves;
  readonly clock: Clock;
  readonly random: Random;
  readonly signal: AbortSignal;
  /** Default: that of a page with one viewer. */
  readonly intervals?: Intervals;
  /** Called when the API server rejects the viewer's credentials. */
  readonly onRejected?: () => void;
}

/** Intervals of the periodic work. */
export interface Intervals {
  /** Minimum time between two states that are sent. */
  readonly stateMs: number;
  /** Between two checks that the API server still answers. It is also how soon a problem that has lasted is shown. */
  readonly checkMs: number;
  /** Between two readings of the learning curves. */
  readonly curvesMs: number;
}

const defaultIntervals: Intervals = { stateMs: 500, checkMs: 4000, curvesMs: 5000 };
/** Time between two states until there is something to see. ms */
const INITIAL_INTERVAL_MS = 100;
/** Time limit of a check. */
export const CHECK_DEADLINE_MS = 8000;

const kindOf = <T extends KubeObject>({ apiVersion, kind, plural }: (typeof KINDS)[keyof typeof KINDS]): Kind<T> => {
  const [group = '', version = ''] = apiVersion.split('/');
  return defineKind<T>({ group, version, kind, plural, namespaced: true });
};
export const kinds = {
  fleets: kindOf<ValidatorFleet>(KINDS.ValidatorFleet),
  nodes: kindOf<ValidatorNode>(KINDS.ValidatorNode),
  models: kindOf<Model>(KINDS.Model),
  shards: kindOf<ModelShard>(KINDS.ModelShard),
};

/** The page works without it: an older operator lacks the kind, and an older role the permission. */
const networkKind = kindOf<Network>(KINDS.Network);

const eventKind = defineKind<CoreEvent>({
  group: '',
  version: 'v1',
  kind: 'Event',
  plural: 'events',
  namespaced: true,
});

/** Follows the cluster until the signal of its options is aborted. */
export class Feed {
  /** A {@link PageState} as JSON. */
  readonly states = new Broadcast();
  /** ModelCurves as JSON, one message for each model. */
  readonly curves = new Broadcast();
  readonly #options: FeedOptions;
  readonly #intervals: Intervals;
  readonly #caches: Caches;
  readonly #stores = new Map<AnyKind, ReadStore<KubeObject>>();
  /** Why a kind cannot be read, by kind. */
  readonly #troubles = new Map<AnyKind, Trouble>();
  readonly #failed = Promise.withResolvers<never>();
  #isScheduled = false;
  /** Whether the last state had anything to see. */
  #hasContent = false;

  constructor(options: FeedOptions) {
    const { client, clock, random, namespace } = options;
    this.#options = options;
    this.#intervals = options.intervals ?? defaultIntervals;
    this.#caches = new Caches({ client, clock, random, namespaces: [namespace], log: silent });
  }

  /** Number of objects that it keeps in memory. */
  get size(): number {
    return [...this.#caches.sizes().values()].reduce((sum, size) => sum + size, 0);
  }

  /** Rejects if there is something that it cannot show. */
  async run(): Promise<void> {
    const { readCurves, clock, signal } = this.#options;
    const reader = new CurveReader({
      read: readCurves,
      listed: () => this.#listed(),
      to: this.curves,
      intervalMs: this.#intervals.curvesMs,
      clock,
      signal,
    });
    this.#publish();
    const parts = Promise.all([
      this.#caches.run(signal),
      ...[...Object.values(kinds), networkKind, eventKind].map((kind) => this.#follow(kind as AnyKind)),
      reader.run(),
    ]);
    await Promise.race([parts, this.#failed.promise]);
  }

  /** Reads a kind once the API server allows it, and then checks that it still does. */
  async #follow(kind: AnyKind): Promise<void> {
    const { client, namespace, clock, signal } = this.#options;
    while (!signal.aborted) {
      try {
        await client.page(kind, { namespace, limit: 1, deadlineMs: CHECK_DEADLINE_MS, signal });
        this.#troubles.delete(kind);
        if (!this.#stores.has(kind)) this.#watch(kind);
      } catch (error) {
        if (signal.aborted) return;
        this.#troubles.set(kind, troubleOf(error, namespace));
        // What the viewer may no longer read is not shown any more.
        if (error instanceof Forbidden || error instanceof Unauthorized) this.#stores.delete(kind);
        if (error instanceof Unauthorized) this.#options.onRejected?.();
      }
      this.#schedulePublish();
      await pause(clock, this.#intervals.checkMs, signal);
    }
  }

  #watch(kind: AnyKind): void {
    const store = this.#caches.declare(kind);
    this.#stores.set(kind, store);
    store.subscribe(() => this.#schedulePublish());
    void store.whenSynced(this.#options.signal).then(
      () => this.#schedulePublish(),
      () => undefined,
    );
  }

  /** Publishes soon. Changes that come meanwhile are sent together. */
  #schedulePublish(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.clock.after(this.#hasContent ? this.#intervals.stateMs : INITIAL_INTERVAL_MS, () => {
      this.#isScheduled = false;
      try {
        if (!this.#options.signal.aborted) this.#publish();
      } catch (error) {
        this.#failed.reject(error);
      }
    });
  }

  #publish(): void {
    const { client, cluster, namespace, clock } = this.#options;
    const listed = this.#listed();
    const trouble = Object.values(kinds)
      .map((kind) => this.#troubles.get(kind as AnyKind))
      .find((one) => one !== undefined);
    const events = this.#stores.get(eventKind as AnyKind)?.list() ?? [];
    const view = listed && viewOf(listed, events as readonly CoreEvent[], client.serverTime(clock.now()));
    this.#hasContent = view !== undefined;
    const noEvents = this.#troubles.get(eventKind as AnyKind);
    const state: PageState = {
      cluster,
      namespace,
      ...(trouble === undefined ? {} : { trouble }),
      ...(view ?? { problems: [], networks: [], events: [] }),
      ...(noEvents === undefined || trouble !== undefined
        ? {}
        : { eventsTrouble: 'The events of this namespace cannot be read. Ask for the permission to list them.' }),
    };
    this.states.send('state', JSON.stringify(state));
  }

  /** Undefined until everything was listed once. */
  #listed(): Listed | undefined {
    const all = Object.values(kinds).map((kind) => this.#stores.get(kind as AnyKind));
    if (!all.every((store) => store?.hasSynced === true)) return undefined;
    const of = <T extends KubeObject>(kind: Kind<T>): readonly Existing<T>[] =>
      (this.#stores.get(kind as AnyKind)?.list() ?? []) as unknown as readonly Existing<T>[];
    return {
      fleets: of(kinds.fleets),
      nodes: of(kinds.nodes),
      models: of(kinds.models),
      shards: of(kinds.shards),
      networks: of(networkKind),
    };
  }
}
