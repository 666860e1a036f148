import { setImmediate as nextTurn } from 'node:timers/promises';
import { Store } from '../../src/lib/kube/cache/store.ts';
import {
  type Client,
  ConfigMap,
  type Kind,
  type KubeObject,
  PersistentVolumeClaim,
  Pod,
  Secret,
  Service,
  type WatchDeclaration,
} from '../../src/lib/kube/index.ts';
import { collectAllGarbage } from '../../src/lib/threads/index.ts';
import { operatorMetrics } from '../../src/operator/context/metrics.ts';
import { StakeKeyReservation, ValidatorNode } from '../../src/operator/kinds.ts';
import { watched } from '../../src/operator/watch/watched.ts';
import { startEmbeddedPlane } from '../../test/apiserver/embedded-plane.ts';
import { grid, row } from '../figures.ts';
import { type Probed, probe } from '../memory-probe.ts';
import { copyFleets, ORIGINAL } from './copied-fleets.ts';
import type { Row } from './figures.ts';
import { createFleet, FLEET, NAMESPACE, settle } from './many-validators.ts';
import { Stage } from './stage.ts';

/** As Prometheus would. With 10,000 validators a scrape takes seconds, so frequent ones leave the operator no time for its work. */
const SCRAPE_EVERY_MS = 15_000;

const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(0);

/** The parts of the resident memory, which add up to the last one. */
const PARTS: Readonly<Record<string, (memory: Probed) => number>> = {
  'Node and its libraries': ({ before }) => before.mappedFiles,
  'compiled JavaScript': ({ after }) => after.code,
  'live objects': ({ after }) => after.objects,
  'garbage and free room in the old generation': ({ before, after }) => before.oldPages - after.objects - after.code,
  'young generation': ({ before }) => before.youngPages,
  buffers: ({ before }) => before.buffers,
  'other native memory': ({ before: { resident, mappedFiles, oldPages, youngPages, buffers } }) =>
    resident - mappedFiles - oldPages - youngPages - buffers,
  resident: ({ before }) => before.resident,
};

/** Measures what the memory of an operator consists of, with one validator and with many. It uses the embedded API server. */
export async function memory(count: number, progress: (line: string) => void): Promise<readonly Row[]> {
  const plane = await startEmbeddedPlane();
  const stage = await Stage.open([NAMESPACE], plane);
  const measure = async (name: string, validators: number): Promise<Probed & { readonly detail: string }> => {
    // On a busy machine it could lose a lease, and would then start all its work again.
    const operator = stage.operator(name, [NAMESPACE], { needsLease: false });
    await settle(operator, SCRAPE_EVERY_MS);
    const probed = await probe(stage.folder, operator.pid);
    const { length } = await operator.samples('murmuration_validator_ready_bool');
    if (length < validators)
      throw new Error(`the operator has checked only ${length} of ${validators} validators. Use a less busy machine`);
    const [{ peak }, writes] = [await operator.memory(), await operator.requests('writes')];
    const detail = `peak ${peak.toFixed(0)} MB, ${writes} writes, ${operator.limited ? 'with' : 'without'} the memory limit of its pod`;
    progress(`  ${name}: ${megabytes(probed.before.resident)} MB, ${detail}`);
    await operator.stop();
    return { ...probed, detail };
  };
  try {
    await createFleet(stage, ORIGINAL, 1);
    const one = await measure('one', 1);
    const fleets = Math.ceil(count / FLEET);
    const size = Math.ceil(count / fleets);
    await plane.whileAway((folder) => copyFleets(folder, fleets, size));
    // This operator writes the charters, so that the next one starts in a settled cluster.
    await measure('charters', fleets * size);
    const many = await measure('many', fleets * size);
    const parts = Object.entries(PARTS).map(([name, of]) => [name, megabytes(of(one)), megabytes(of(many))]);
    console.log(`${grid(['MB', '1 validator', `${fleets * size} more`], parts)}\n`);
    console.log(`${grid(['live objects', 'MB'], await cacheSizes(stage.client))}\n`);
    return [row('rss_10000_restarted_mb', many.before.resident / 1e6, 'MB', many.detail)];
  } finally {
    await stage.close();
  }
}

async function liveBytes(): Promise<number> {
  await nextTurn();
  collectAllGarbage();
  return process.memoryUsage().heapUsed;
}

/** Fills caches and metrics like the operator's in this process, one after the other. What they share counts for the first of them. */
async function cacheSizes(client: Client): Promise<readonly (readonly string[])[]> {
  const metrics = operatorMetrics();
  const measured: { readonly name: string; readonly bytes: number; readonly keptAlive: unknown }[] = [];
  let before = await liveBytes();
  const measure = async <T>(name: string, fill: () => Promise<T>): Promise<T> => {
    const keptAlive = await fill();
    const after = await liveBytes();
    measured.push({ name, bytes: after - before, keptAlive });
    before = after;
    return keptAlive;
  };
  const cache = <T extends KubeObject>(kind: Kind<T>, declaration: WatchDeclaration<T>): Promise<Store<T>> =>
    measure(`cache of ${kind.kind}s`, async () => {
      const store = new Store<T>(declaration);
      store.feed({ type: 'replaced', objects: (await client.list(kind, {})).items, resourceVersion: '1' });
      return store;
    });
  const nodes = await cache<ValidatorNode>(ValidatorNode, watched.nodes);
  await cache<Pod>(Pod, watched.pods);
  await cache<Secret>(Secret, watched.secrets);
  await cache<Service>(Service, watched.services);
  await cache<PersistentVolumeClaim>(PersistentVolumeClaim, watched.volumes);
  await cache<StakeKeyReservation>(StakeKeyReservation, watched.reservations);
  await cache<ConfigMap>(ConfigMap, watched.charters);
  await measure('metric series of validators', async () => {
    for (const node of nodes.list()) if (node.status !== undefined) metrics.observeNode(node, node.status);
    return metrics;
  });
  return measured.map(({ name, bytes }) => [name, megabytes(bytes)]);
}
