import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Agent, request } from 'undici';
import { kubernetesResources, resourcesOf } from '../../src/embedded/kinds/index.ts';
import { administrator, newCertificate, newToken, startServer } from '../../src/embedded/server/index.ts';
import { openStore } from '../../src/embedded/store/index.ts';
import { silent, systemClock } from '../../src/lib/base/index.ts';
import { realSyncs } from '../../src/lib/disk/index.ts';
import { grid, median } from '../figures.ts';

const HELP = `Measures what syncs cost the API server of the embedded cluster.

    npm run bench -- embedded-store [--dir FOLDER]

  --dir FOLDER  folder on the disk to measure (default: the folder for temporary files)
  --help        show this help

Examples:
  npm run bench -- embedded-store
`;
const [ROUNDS, WRITES] = [7, 160];
const PODS = '/api/v1/namespaces/default/pods';

async function measure(dir: string): Promise<readonly (readonly string[])[]> {
  const folder = await mkdtemp(join(dir, 'embedded-store-'));
  let [isSyncing, syncs, count] = [true, 0, 0];
  const file = (descriptor: number): void => {
    if (!isSyncing) return;
    syncs += 1;
    realSyncs.file(descriptor);
  };
  const usual = { clock: systemClock, random: Math.random, log: silent };
  const kinds = { resources: kubernetesResources(), resourcesOf };
  const objects = await openStore({ ...usual, ...kinds, folder, syncs: { ...realSyncs, file } });
  const token = newToken();
  const none = (): Promise<never> => Promise.reject(new Error('no pods run here'));
  const access = { credentials: administrator(token), certificate: newCertificate(Date.now()) };
  const server = await startServer({
    ...usual,
    ...access,
    objects,
    resources: objects.resources,
    pods: { logs: none, open: none },
  });
  const dispatcher = new Agent({ connect: { ca: server.ca } });
  const send = async (method: 'POST' | 'PATCH', path: string, body: object): Promise<void> => {
    const type = method === 'POST' ? 'application/json' : 'application/merge-patch+json';
    const headers = { authorization: `Bearer ${token}`, 'content-type': type };
    const answer = await request(server.url + path, { method, headers, dispatcher, body: JSON.stringify(body) });
    const text = await answer.body.text();
    if (answer.statusCode >= 300) throw new Error(text);
  };
  await send('POST', PODS, { metadata: { name: 'one' }, spec: { containers: [{ name: 'main', image: 'any' }] } });
  const writes = {
    status: () => send('PATCH', `${PODS}/one/status`, { status: { message: `${count++}` } }),
    annotation: () => send('PATCH', `${PODS}/one`, { metadata: { annotations: { count: `${count++}` } } }),
  };
  /** Milliseconds for each write. */
  const time = async (write: () => Promise<void>, clients: number, withSyncs: boolean): Promise<number> => {
    isSyncing = withSyncs;
    const from = performance.now();
    const client = async (): Promise<void> => {
      for (let done = 0; done < WRITES / clients; done += 1) await write();
    };
    await Promise.all(Array.from({ length: clients }, client));
    return (performance.now() - from) / WRITES;
  };
  const rows: string[][] = [];
  for (const [name, write] of Object.entries(writes)) {
    for (const clients of [1, 16]) {
      const [without, synced]: [number[], number[]] = [[], []];
      syncs = 0;
      for (let round = 0; round < ROUNDS; round += 1) {
        without.push(await time(write, clients, false));
        synced.push(await time(write, clients, true));
      }
      const figures = [median(without), median(synced), syncs / ROUNDS / WRITES];
      rows.push([name, `${clients}`, ...figures.map((figure) => figure.toFixed(2))]);
    }
  }
  await dispatcher.close();
  await server.close();
  await objects.close();
  await rm(folder, { recursive: true });
  return rows;
}

const { values } = parseArgs({ options: { dir: { type: 'string', default: tmpdir() }, help: { type: 'boolean' } } });
const head = ['change', 'clients', 'ms without syncs', 'ms with syncs', 'syncs for each write'];
console.log(values.help ? HELP : grid(head, await measure(values.dir)));
