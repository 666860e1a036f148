/** Runs in the network namespace of a site, where its API server listens. `traffic` prints the counts, and `rounds` keeps printing the rounds. */
import { setTimeout as sleep } from 'node:timers/promises';
import { withConnection } from '../../../src/client/cluster/connection.ts';
import { listedKinds } from '../../../src/client/cluster/list.ts';
import { readTraffic } from '../../../src/client/joint/traffic.ts';

const [what, name = ''] = process.argv.slice(2);
const { signal } = new AbortController();
const wait = (milliseconds: number): Promise<void> => sleep(milliseconds);
const io = { env: process.env, folder: process.cwd(), now: Date.now, wait, signal, note: console.error };

await withConnection({}, io, async (connection) => {
  const { client, namespace } = connection;
  if (what === 'traffic') return console.log(JSON.stringify(await readTraffic(connection, name, signal)));
  for (; ; await wait(200)) {
    const model = await client.find(listedKinds.models, { namespace, name });
    console.log(JSON.stringify(model?.status?.commonRounds ?? { round: 0, members: [] }));
  }
});
