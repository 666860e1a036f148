import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { Links } from '../swarm/links.ts';
import type { RelayConfig } from '../swarm/relay.ts';
import { NODE_PORTS } from './owner.ts';
import { OWNERS } from './rows.ts';

/** One-way latency between any two owners. */
export const DELAY_MS = 50;
/** The owner that nobody can connect to. */
export const BEHIND_NAT = OWNERS.indexOf('west');
export const FLOWER_PORT = 9092;

/** A network namespace for each owner. Connections to their doors are delayed. */
export async function openSites(): Promise<{ readonly links: Links } & AsyncDisposable> {
  await using stack = new AsyncDisposableStack();
  const links = stack.adopt(await Links.open(OWNERS.map(() => undefined)), (opened) => opened.close());
  await links.putBehindNat(BEHIND_NAT);
  const { addresses, doors } = links;
  const config: RelayConfig = { addresses, doors, ports: [NODE_PORTS.seat, FLOWER_PORT], delayMs: DELAY_MS };
  const script = join(import.meta.dirname, '../swarm/relay.ts');
  const relay = spawn(...links.command('relay', process.execPath, [script, JSON.stringify(config)]), {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  stack.defer(() => void relay.kill());
  await Promise.race([once(relay.stdout, 'data'), once(relay.stdout, 'end')]);
  if (relay.stdout.readableEnded) throw new Error('The relay could not be started (see above).');
  const opened = stack.move();
  return { links, [Symbol.asyncDispose]: () => opened.disposeAsync() };
}
