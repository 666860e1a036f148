import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fastify } from 'fastify';
import { Home } from '../cluster.ts';
import { checkStatus } from './checks.ts';
import { Life } from './life.ts';
import { type FleetState, inStates, turnText } from './rest.ts';
import { fleetIsUp, STEPS } from './steps.ts';
import { shuffled } from './table.ts';

/** Takes each step `rounds` times, in an order that the seed gives, and checks the status after each. Throws at the first violation. */
export async function runLife(
  seed: number,
  rounds: number,
  log: (line: string) => void,
  states: readonly FleetState[] = ['awake'],
): Promise<void> {
  const home = await Home.make();
  const files = fastify({ forceCloseConnections: true }).get<{ Params: { id: string; file: string } }>(
    '/pulled-:id(^\\w+)/:file(^[\\w.-]+)',
    ({ params }) => readFile(join(home.folder, `pulled-${params.id}`, params.file)),
  );
  try {
    const origin = await files.listen({ host: '127.0.0.1', port: 0 });
    const life = new Life(home, seed);
    const names = Object.keys(STEPS) as (keyof typeof STEPS)[];
    const steps = inStates(shuffled(Array.from({ length: rounds }, () => names).flat(), life.random), states);
    log(`seed ${seed}: ${steps.map(turnText).join(', ')}`);
    const manifest = join(home.folder, 'life.yaml');
    await writeFile(manifest, life.manifest);
    await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
    await fleetIsUp(life);
    log(`start: ${await checkStatus(life)}`);
    for (const [at, turn] of steps.entries()) {
      // The metrics of a restored Model cannot be checked, so it is replaced now and then.
      if (at % names.length === 0 && life.written.from !== undefined) {
        await life.apply({ name: `coins-${at}`, from: undefined });
        log(`new Model: ${await checkStatus(life)}`);
      }
      const begun = performance.now();
      life.state = turn.state;
      await STEPS[turn.name](life, origin);
      if (turn.state !== 'awake') await fleetIsUp(life);
      log(`${turnText(turn)}: ${await checkStatus(life)} (${Math.round((performance.now() - begun) / 1000)} s)`);
    }
  } catch (error) {
    log((await home.murmur('logs', '--since', '3m')).out);
    throw error;
  } finally {
    await files.close();
    await home.remove();
  }
}
