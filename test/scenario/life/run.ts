import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fastify } from 'fastify';
import { Home } from '../cluster.ts';
import { checkStatus } from './checks.ts';
import { Life } from './life.ts';
import { fleetIsUp, STEPS } from './steps.ts';
import { shuffled } from './table.ts';

/** Takes each step `rounds` times, in an order that the seed gives, and checks the status after each. Throws at the first violation. */
export async function runLife(seed: number, rounds: number, log: (line: string) => void): Promise<void> {
  const home = await Home.make();
  const files = fastify({ forceCloseConnections: true }).get<{ Params: { id: string; file: string } }>(
    '/pulled-:id(^\\w+)/:file(^[\\w.-]+)',
    ({ params }) => readFile(join(home.folder, `pulled-${params.id}`, params.file)),
  );
  try {
    const origin = await files.listen({ host: '127.0.0.1', port: 0 });
    const life = new Life(home, seed);
    const steps = shuffled(Array.from({ length: rounds }, () => Object.entries(STEPS)).flat(), life.random);
    log(`seed ${seed}: ${steps.map(([name]) => name).join(', ')}`);
    const manifest = join(home.folder, 'life.yaml');
    await writeFile(manifest, life.manifest);
    await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
    await fleetIsUp(life);
    log(`start: ${await checkStatus(life)}`);
    for (const [at, [name, step]] of steps.entries()) {
      // The metrics of a restored Model cannot be checked, so it is replaced now and then.
      if (at % Object.keys(STEPS).length === 0 && life.written.from !== undefined) {
        await life.apply({ name: `coins-${at}`, from: undefined });
        log(`new Model: ${await checkStatus(life)}`);
      }
      const begun = performance.now();
      await step(life, origin);
      log(`${name}: ${await checkStatus(life)} (${Math.round((performance.now() - begun) / 1000)} s)`);
    }
  } finally {
    await files.close();
    await home.remove();
  }
}
