import path from 'node:path';
import type { Logger } from 'pino';
import { type BackendName, webGpuModeOf } from '../../ml/learning/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import { createOverlay, jointAddress } from '../../network/overlay/index.ts';
import type { ModelLimits } from '../model-limits.ts';
import { Neighbours } from '../neighbours.ts';
import { Problems } from '../problems.ts';
import { Roster } from '../roster.ts';
import type { Topology } from '../topology.ts';
import type { World } from '../world.ts';
import { backendOf } from './backend-choice.ts';
import { type CharterFeed, charterFeedOf, type ServiceOverlay } from './charter-feed.ts';
import { createValidatorMetrics, type ValidatorMetrics } from './metrics.ts';
import type { ValidatorOptions } from './options.ts';
import { step } from './start-error.ts';
import { openState, type ValidatorState } from './state.ts';
import { VotingSets } from './voting-sets.ts';

/** What all components of a validator share. */
export interface ValidatorContext {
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
  /** The voting sets that charters name. */
  readonly votingSets: VotingSets;
  /** The last report of each other validator of the own owner. */
  readonly neighbours: Neighbours;
  /** That of the active charter. */
  readonly topology: () => Topology;
  /** Undefined for a model that an owner has written. */
  readonly limitsOf: (uid: string) => ModelLimits | undefined;
  readonly metrics: ValidatorMetrics;
  readonly problems: Problems;
}

/** Opens keys, volume and network of a validator. Cleanup is registered in `opened`. @throws StartError */
export async function openContext(
  options: ValidatorOptions,
  world: World,
  links: Pick<ValidatorContext, 'topology' | 'limitsOf'>,
  opened: AsyncDisposableStack,
): Promise<{ readonly context: ValidatorContext; readonly charters: CharterFeed }> {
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
  const votingSets = await VotingSets.open({
    overlay,
    charter,
    validators: () => links.topology().voters(),
    isOutsider: roster.isOutsider,
    folder: path.join(options.stateDir, 'voting-sets'),
    mounted: path.dirname(options.charter),
    disk: world.disk,
    monotonic: world.monotonic,
    random: world.random,
    log,
  });
  opened.defer(() => votingSets.idle());
  const context: ValidatorContext = {
    ...links,
    options,
    world,
    log,
    backend,
    state,
    overlay,
    charter,
    roster,
    votingSets,
    neighbours: new Neighbours(world.monotonic, (peer, uid) => roster.trainersOf(uid).isValidator(peer)),
    metrics,
    problems: new Problems(),
  };
  return { context, charters };
}
