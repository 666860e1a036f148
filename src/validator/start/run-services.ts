import type { Logger } from 'pino';
import type { Charter } from '../../network/membership/index.ts';
import type { CharterFeed } from '../context/charter-feed.ts';
import type { Idleness } from '../idleness.ts';
import type { Loop, Service, Services } from '../service.ts';
import { Wakeup } from '../wakeup.ts';

interface RunOptions {
  readonly charters: Pick<CharterFeed, 'open'>;
  readonly idleness: Pick<Idleness, 'isIdle' | 'sleep'>;
  readonly log: Logger;
}

/**
 * Starts services, gives them the stored charter and each later one, and begins their loops. Disposing of `opened` drains them, ends the
 * loops and stops them, and goes on if one of them fails.
 * @throws StartError
 */
export async function runServices(named: Services, options: RunOptions, opened: AsyncDisposableStack): Promise<void> {
  const { charters, log } = options;
  const services = Object.values(named).filter((service) => service !== undefined);
  /** The services that have not been told to stop, in the order of the list. */
  const live = new Map<string, Service>();
  // Before the first start, since a service can hold threads and files from when it is built.
  for (const [name, service] of Object.entries(named)) {
    if (service === undefined) continue;
    live.set(name, service);
    opened.defer(async () => {
      live.delete(name);
      if (service.stop === undefined) return;
      log.debug({ service: name }, 'stopping a service');
      await service.stop();
    });
  }
  for (const service of services) await service.start?.();
  await charters.open((charter) => {
    for (const [name, service] of live) void deliver(charter, name, service, log);
  });
  const running = new AbortController();
  const ended = services.flatMap(({ loops = [] }) => loops).map((loop) => runLoop(loop, options, running.signal));
  opened.defer(async () => {
    running.abort();
    await Promise.all(ended);
  });
  for (const service of services) opened.defer(async () => void (await service.drain?.()));
}

/** Calls the service at once. Never rejects. */
async function deliver(charter: Charter, name: string, service: Service, log: Logger): Promise<void> {
  try {
    await service.onCharter?.(charter);
  } catch (error) {
    log.error({ err: error, service: name, seq: charter.seq }, 'a service could not follow the charter');
  }
}

/** Never rejects. */
async function runLoop(loop: Loop, { idleness, log }: RunOptions, until: AbortSignal): Promise<void> {
  const { what, everyMs, idleEveryMs, wakeup = new Wakeup(idleness.sleep), run } = loop;
  const repeats = everyMs !== undefined;
  do {
    try {
      if (repeats) await wakeup.sleep(idleness.isIdle ? (idleEveryMs ?? everyMs) : everyMs, until, idleness.sleep);
      if (!until.aborted) await run(until);
    } catch (error) {
      if (!repeats) log.error({ err: error }, `could not ${what}`);
      else if (!until.aborted) log.error({ err: error }, `could not ${what}; trying again`);
    }
  } while (repeats && !until.aborted);
}
