import type { Logger } from 'pino';
import { type Clock, errorMessage, sleep } from '../../lib/base/index.ts';
import { type Manager, Pod } from '../../lib/kube/index.ts';
import type { AuthorityKeeper } from '../network/authority-keeper.ts';
import type { OperatorOptions } from './options.ts';

/** How often the authority key is read again, so that a restored Secret is noticed. */
const AUTHORITY_EVERY_MS = 15_000;
/** How often it is read until it is known, since the first validators wait for it. */
const AUTHORITY_SOON_MS = 300;

/**
 * Reads the authority key from time to time until the signal is aborted. Creates it if there never was one and this process
 * leads.
 */
export async function keepAuthority(
  authority: AuthorityKeeper,
  manager: Manager,
  clock: Clock,
  log: Logger,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    await authority.sync(manager.leading).catch((error: unknown) => {
      log.warn({ err: errorMessage(error) }, 'the authority key cannot be read, trying again');
    });
    const isKnown = authority.current !== undefined || authority.problem !== undefined;
    await sleep(clock, isKnown ? AUTHORITY_EVERY_MS : AUTHORITY_SOON_MS, signal).catch(() => undefined);
  }
}

/** Records an event on the operator's own pod, so that `kubectl describe` shows why it is not ready. */
export async function recordAuthorityProblem(
  manager: Manager,
  { namespace, podName, log }: OperatorOptions,
  reason: string,
  note: string,
): Promise<void> {
  try {
    const pod = await manager.client.find(Pod, { namespace, name: podName });
    if (pod !== undefined) manager.events.record(pod, { type: 'Warning', reason, action: 'ReadKey', note });
  } catch (error) {
    log.debug({ err: errorMessage(error) }, 'cannot record an event on the operator pod');
  }
}
