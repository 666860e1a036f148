import { readFile } from 'node:fs/promises';
import { afterAll, describe, expect, inject, test } from 'vitest';
import { download } from '../models/hub.ts';
import { patient } from '../time-limits.ts';
import { Cluster, condition, eventually } from './cluster.ts';
import { provideFiles } from './model-files.ts';

const HUB = 'HuggingFaceTB/SmolLM2-135M-Instruct';
/** The name of the volume and of its claim. */
const VOLUME = 'pipeline-model';
const PODS = ['runners-0', 'runners-1', 'runners-2'];

export const pipeline = (): void => {
  describe('a pipeline', () => {
    const cluster = new Cluster(inject('kubeconfig'), 'pipeline');
    afterAll(async () => {
      await cluster.kubectl('delete', 'namespace', cluster.namespace, '--ignore-not-found');
      await cluster.kubectl('delete', 'pv', VOLUME, '--ignore-not-found', '--wait=false');
    });

    const ask = async (pod: string, model: string): Promise<string> => {
      const messages = [{ role: 'user', content: 'What is the capital of Germany?' }];
      const answer = await cluster.post(`pods/${pod}:8080`, '/v1/chat/completions', {
        ...{ model, messages, temperature: 0, max_tokens: 16 },
      });
      return JSON.parse(answer).choices[0].message.content;
    };
    /** Waits for a condition of a Model. The error shows all of them. */
    const untilModel = (name: string, seconds: number, isReached: (one: ReturnType<typeof condition>) => boolean) =>
      eventually(`the condition Ready of ${name}`, seconds, async () => {
        const model = await cluster.get('mdl', name);
        if (isReached(condition(model, 'Ready'))) return condition(model, 'Ready');
        throw new Error(`${JSON.stringify(model?.status?.conditions)}\n${await cluster.kubectl('get', 'pods,pvc,ms')}`);
      });
    /** A container that exceeds its memory limit is killed, and started again. */
    const expectNoRestart = async (): Promise<void> => {
      const pods = await cluster.list('pods');
      expect(pods.map(({ spec }) => spec.containers[0].resources.limits.memory)).toEqual(PODS.map(() => '640Mi'));
      const containers: { restartCount: number }[] = pods.flatMap(({ status }) => status.containerStatuses);
      expect(containers.filter(({ restartCount }) => restartCount > 0)).toEqual([]);
    };

    test('answers with a real model from pods that hold a third of it each', async () => {
      await cluster.ensureNamespace();
      await provideFiles(cluster, await download(HUB, AbortSignal.timeout(patient(300_000))), VOLUME);
      const manifest = await readFile(new URL('../../manifests/pipeline.yaml', import.meta.url), 'utf8');
      await cluster.apply(manifest.replace(`hub: ${HUB}`, `claim: {claimName: ${VOLUME}}`));
      await untilModel('relay', 300, ({ status }) => status === 'True');
      for (const pod of PODS)
        expect(await eventually(`an answer of ${pod}`, 60, () => ask(pod, 'relay'))).toContain('Berlin');
      const stages = await cluster.kubectl('get', 'ms');
      expect(stages.match(/(?<=layers \d+-\d+ on )runners-\d/g)?.toSorted(), stages).toEqual(PODS);
      await expectNoRestart();
    });

    test('is needed, since none of these pods can hold the whole model', async () => {
      const { pipeline: _, ...spec } = (await cluster.get('mdl', 'relay'))!.spec;
      const metadata = { name: 'whole' };
      await cluster.apply(JSON.stringify({ apiVersion: 'murmuration.dev/v1alpha1', kind: 'Model', metadata, spec }));
      const { message } = await untilModel('whole', 180, ({ reason }) => reason === 'InsufficientMemory');
      expect(message).toContain('640Mi');
      expect(await eventually('another answer', 60, () => ask('runners-0', 'relay'))).toContain('Berlin');
      await expectNoRestart();
    });
  });
};
