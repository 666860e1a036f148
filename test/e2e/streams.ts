import { readFile } from 'node:fs/promises';
import { expect, inject, onTestFinished, test } from 'vitest';
import { download } from '../models/hub.ts';
import { patient } from '../time-limits.ts';
import { Cluster, condition, eventually } from './cluster.ts';
import { provideFiles } from './model-files.ts';
import { startScript } from './script-pod.ts';

const HUB = 'HuggingFaceTB/SmolLM2-135M-Instruct';
const VOLUME = 'streams-model';

/** A request of streamer.mjs. */
interface Line {
  readonly client: number;
  readonly start: number;
  readonly ms: number;
  readonly error?: string;
}

export const streams = (): void => {
  test('no stream fails while a serving fleet grows from one to three, is updated, and shrinks again', async () => {
    const cluster = new Cluster(inject('kubeconfig'), 'streams');
    onTestFinished(async () => {
      await cluster.kubectl('delete', 'namespace', cluster.namespace, '--ignore-not-found');
      await cluster.kubectl('delete', 'pv', VOLUME, '--ignore-not-found', '--wait=false');
    });
    await cluster.ensureNamespace();
    const folder = await download(HUB, AbortSignal.timeout(patient(300_000)));
    await provideFiles(cluster, folder, VOLUME);
    const manifest = await readFile('manifests/serving.yaml', 'utf8');
    await cluster.apply(manifest.replace(`hub: ${HUB}`, `claim: {claimName: ${VOLUME}}`));
    const until = (kind: string, name: string, types: readonly string[], generation = 0) =>
      eventually(`${name} to be ${types}`, 400, async () => {
        const object = await cluster.get(kind, name);
        const isCurrent = object?.status?.observedGeneration >= generation;
        if (isCurrent && types.every((type) => condition(object, type).status === 'True')) return object;
        throw new Error(`${JSON.stringify(object?.status?.conditions)}\n${await cluster.kubectl('get', 'pods,vn,ms')}`);
      });
    await until('vf', 'servers', ['Ready', 'Converged']);
    await until('mdl', 'chat', ['Ready']);
    const env = { URL: 'http://chat-serving:8080/v1/completions' };
    const lines = await startScript<Line>(cluster, {
      name: 'streamer',
      script: 'streamer.mjs',
      imageOf: 'servers-0',
      env,
    });
    /** Each client ends a request that it has begun after now. */
    const answered = async (now = Date.now()): Promise<void> => {
      await eventually(
        'more answers',
        180,
        async () => new Set((await lines()).flatMap(({ client, start }) => (start > now ? [client] : []))).size === 3,
      );
      expect((await lines()).filter(({ error }) => error !== undefined)).toEqual([]);
    };
    await answered();
    const first = await cluster.get('pod', 'servers-0');

    const update = { template: { spec: { podTemplate: { metadata: { annotations: { updated: 'yes' } } } } } };
    for (const spec of [{ replicas: 3 }, update, { replicas: 1 }]) {
      const { observedGeneration } = (await cluster.get('vf', 'servers'))!.status;
      await cluster.patch('vf', 'servers', { spec });
      await until('vf', 'servers', ['Ready', 'Converged'], observedGeneration + 1);
      await answered();
    }

    const pods = await cluster.list('pods', 'murmuration.dev/fleet=servers');
    expect(pods.map(({ metadata }) => metadata.uid === first?.metadata.uid)).toEqual([false]);
    const times = (await lines()).map(({ ms }) => ms);
    console.log(`${times.length} streams, the longest of ${Math.max(...times)} ms`);
  });
};
