import { setTimeout as sleep } from 'node:timers/promises';
import { seeded } from '../../src/lib/base/index.ts';
import { Home } from '../../test/scenario/cluster.ts';
import { table } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';
import { liveOnce, startFleet } from './fleet.ts';
import { growthOf, MIN_SAMPLES, type Sample } from './growth.ts';
import { MODEL_PREFIX, sampler } from './sample.ts';

const HELP = `Creates, trains, rolls back and deletes Models on an embedded cluster, and fails if the memory, files or metric series of
the operator or a validator grow. It prints each sample as a line of JSON, and a table at the end. Needs Linux.

    npm run bench -- churn [--minutes N]

  --minutes N   how long it runs (default 60)
  --help        show this help

Examples:
  npm run bench -- churn | tee churn.log
  npm run bench -- churn --minutes 1       the shortest run, with three Models`;

const SAMPLES = 9;
/** The uploads and checkpoints of a deleted Model stay for a minute, and an idle validator looks at its volume once a minute. */
const REST_MS = 140_000;

const { values } = commandLine(HELP, { options: { minutes: { type: 'string', default: '60' } } });
const totalMs = wholeNumber('minutes', values.minutes) * 60_000;
// After Ctrl-C, this process still has to remove its cluster.
const interrupted = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => interrupted.abort());
const { signal } = interrupted;
// The benchmark changes a module of the validators, so they must run the sources.
const home = await Home.make({ MURMURATION_BUNDLE: 'off' });
try {
  await startFleet(home);
  const [measure, random, begun] = [await sampler(home), seeded(1), performance.now()];
  const elapsedMs = (): number => performance.now() - begun;
  const samples: Sample[] = [];
  let models = 0;
  while (elapsedMs() < totalMs || samples.length < MIN_SAMPLES) {
    const restAtMs = (totalMs * (samples.length + 1)) / SAMPLES - REST_MS;
    do await liveOnce(home, `${MODEL_PREFIX}${++models}`, random);
    while (elapsedMs() < restAtMs && !signal.aborted);
    await sleep(REST_MS, undefined, { signal });
    const pods = await measure();
    samples.push(pods);
    console.log(JSON.stringify({ seconds: Math.round(elapsedMs() / 1000), models, pods }));
  }
  const growth = growthOf(samples);
  console.log(`\n${models} Models in ${Math.round(elapsedMs() / 60_000)} minutes\n`);
  console.log(
    table(growth, {
      pod: ({ pod }) => pod,
      figure: ({ figure }) => figure,
      'lowest in each third': ({ thirds }) => thirds.map((value) => Number(value.toFixed(1))).join(', '),
      'may grow by': ({ allowed }) => String(allowed),
      flat: ({ isFlat }) => (isFlat ? 'yes' : 'NO'),
    }),
  );
  if (!growth.every(({ isFlat }) => isFlat)) process.exitCode = 1;
} catch (error) {
  if (!signal.aborted) console.error((await home.murmur('logs', '--since', '5m')).out);
  throw error;
} finally {
  await home.remove();
}
