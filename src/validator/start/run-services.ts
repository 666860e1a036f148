import type { Logger } from 'pino';
import type { Loop, Service } from '../service.ts';
import type { World } from '../world.ts';

/** Services by name, in the order in which they start. Those that a role lacks are undefined. */
export type Services = Readonly<Record<string, Service | undefined>>;

interface RunOptions {
  readonly sleep: World['sleep'];
  readonly log: Logger;
}

/**
 * Starts services and their loops. Disposing of `opened` drains them, ends the loops and stops them, and goes on if one of them fails.
 * @throws StartError
 */
export async function runServices(named: Services, options: RunOptions, opened: AsyncDisposableStack): Promise<void> {
  const services = Object.values(named).filter((service) => service !== undefined);
  // All at once: the overlay delivers the saved charter when it starts, and that sets services to work before their turn.
  for (const [name, service] of Object.entries(named)) {
    if (service?.stop === undefined) continue;
    opened.defer(async () => {
      options.log.debug({ service: name }, 'stopping a service');
      await service.stop?.();
    });
  }
  for (const service of services) await service.start?.();
  const running = new AbortController();
  const ended = services.flatMap(({ loops = [] }) => loops).map((loop) => runLoop(loop, options, running.signal));
  opened.defer(async () => {
    running.abort();
    await Promise.all(ended);
  });
  for (const service of services) opened.defer(async () => void (await service.drain?.()));
}

/** Never rejects. */
async function runLoop(
  { what, everyMs, wakeup, run }: Loop,
  { sleep, log }: RunOptions,
  until: AbortSignal,
): Promise<void> {
  const repeats = everyMs !== undefined;
  do {
    try {
      if (repeats) await (wakeup?.sleep(everyMs, until) ?? sleep(everyMs, until));
      if (!until.aborted) await run(until);
    } catch (error) {
      if (!repeats) log.error({ err: error }, `could not ${what}`);
      else if (!until.aborted) log.error({ err: error }, `could not ${what}; trying again`);
    }
  } while (repeats && !until.aborted);
}
