import type { ValidatorOptions } from '../context/options.ts';
import { makeStateFolder } from '../context/state.ts';
import { worldWith } from '../world.ts';
import { runServices } from './run-services.ts';
import { buildServices, ROLES, type Role } from './services.ts';

/** A running validator. */
export interface RunningValidator {
  readonly peerId: string;
  /** Base URL of its HTTP server. */
  readonly url: string;
  /** Base URL of the server for blocks of models. */
  readonly blocksUrl: string;
  /** Multiaddrs that it listens on. */
  readonly addresses: readonly string[];
  /** Resolves when it has stopped and its state is on disk. */
  readonly stopped: Promise<void>;
}

/**
 * Starts a validator; it runs until `options.signal` is aborted.
 * @throws StartError when key, disk, backend or port cannot be used. What was opened is closed again.
 */
export async function startValidator(
  options: ValidatorOptions,
  role: Role = ROLES[options.role ?? 'validator'],
): Promise<RunningValidator> {
  const { log, signal } = options;
  const opened = new AsyncDisposableStack();
  const close = async () => {
    try {
      await opened.disposeAsync();
    } catch (error) {
      log.warn({ err: error }, 'could not close everything');
    }
  };
  try {
    const stateDir = await makeStateFolder(options.stateDir);
    const { context, charters, services } = await buildServices(
      { ...options, stateDir },
      worldWith(options.world),
      role,
      opened,
    );
    await runServices(services, { charters, idleness: context.idleness, log }, opened);
    const { peerId, addresses } = context.overlay;
    const url = services.http.url();
    log.info({ peerId, network: options.network, addresses, url }, 'validator runs');
    const stopped = new Promise<void>((resolve) => {
      const stop = async () => {
        log.info('stopping');
        await close();
        log.info('stopped');
        resolve();
      };
      if (signal.aborted) void stop();
      else signal.addEventListener('abort', () => void stop(), { once: true });
    });
    return { peerId, url, blocksUrl: services.gateway.url(), addresses, stopped };
  } catch (error) {
    await close();
    throw error;
  }
}
