import { EventEmitter } from 'node:events';
import path from 'node:path';
import type { Logger } from 'pino';
import { PROXY_FOLDER } from '../../api/index.ts';
import { type BackendName, webGpuModeOf } from '../../ml/learning/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import { createOverlay, jointAddress, type TrafficMeter } from '../../network/overlay/index.ts';
import type { ValidatorEventMap, ValidatorEvents } from '../events.ts';
import { Idleness } from '../idleness.ts';
import type { ModelLimits } from '../model-limits.ts';
import { Neighbours } from '../neighbours.ts';
import { Problems } from '../problems.ts';
import { Roster } from '../roster.ts';
import type { Service } from '../service.ts';
import type { Topology } from '../topology.ts';
import type { World } from '../world.ts';
import { backendOf } from './backend-choice.ts';
import { type CharterFeed, charterFeedOf, type ServiceOverlay } from './charter-feed.ts';
import { createValidatorMetrics, type ValidatorMetrics } from './metrics.ts';
import type { ValidatorOptions } from './options.ts';
import { step } from './start-error.ts';
import { openState, type ValidatorState } from './state.ts';

/** The part of the context that needs no feature. */
export interface CoreContext {
  readonly options: ValidatorOptions;
  readonly world: World;
  readonly log: Logger;
  /** The tensor backend to use; undefined: the best that loads. */
  readonly backend: BackendName | undefined;
  /** What is kept on the volume. */
  readonly state: ValidatorState;
  /** Created, not yet started. */
  readonly overlay: ServiceOverlay;
  /** The active charter, undefined until the first. It can change at each `await`. To act on a change, implement `Service.onCharter`. */
  readonly charter: () => Charter | undefined;
  readonly roster: Roster;
  /** The last report of each other validator of the own owner. */
  readonly neighbours: Neighbours;
  readonly metrics: ValidatorMetrics;
  readonly problems: Problems;
  readonly events: ValidatorEvents;
  readonly idleness: Idleness;
}

/** What services share. Each declares the part that it needs, together with the services that it calls, as its `...Components`. */
export interface ValidatorContext extends CoreContext {
  /** That of the active charter. */
  readonly topology: () => Topology;
  /** Undefined for a model that an owner has written. */
  readonly limitsOf: (uid: string) => ModelLimits | undefined;
  /** All services, in the order in which they start. It must not be called while they are being built. */
  readonly services: () => readonly Service[];
}

/** Opens keys, volume and network of a validator. Cleanup is registered in `opened`. @throws StartError */
export async function openContext(
  options: ValidatorOptions,
  world: World,
  opened: AsyncDisposableStack,
  traffic?: TrafficMeter,
): Promise<{ readonly context: CoreContext; readonly charters: CharterFeed }> {
  const { log } = options;
  const backend = await step('use MURMURATION_BACKEND', 'set it to one of them, or leave it out', () =>
    backendOf(options.env?.MURMURATION_BACKEND),
  );
  await step('use MURMURATION_WEBGPU', 'set it to one of them, or leave it out', () => webGpuModeOf(options.env ?? {}));
  const metrics = createValidatorMetrics(options.release);
  const state = await openState(options, world, opened);
  const overlay = await step(`use the identity key ${options.identity}`, 'restore the Secret of the identity', () =>
    createOverlay({
      network: options.network,
      identity: state.identity,
      authority: options.authority,
      listen: [options.listen],
      directPort: options.directPort,
      jointListen: jointAddress(options.listen),
      proxyFolder: path.join(options.mounts, PROXY_FOLDER),
      traffic,
      charters: state.charters,
      defersStoredCharter: true,
      log: log.child({ room: 'overlay' }),
      clock: world.now,
      random: world.random,
    }),
  );
  const charters = charterFeedOf(overlay);
  const charter = charters.active;
  const roster = new Roster({ overlay, charter }, world.now);
  const context: CoreContext = {
    options,
    world,
    log,
    backend,
    state,
    overlay,
    charter,
    roster,
    neighbours: new Neighbours(world.monotonic, (peer, uid) => roster.trainersOf(uid).isValidator(peer)),
    metrics,
    problems: new Problems(),
    events: new EventEmitter<ValidatorEventMap>(),
    idleness: new Idleness(world),
  };
  return { context, charters };
}
