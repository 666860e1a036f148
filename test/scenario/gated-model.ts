import { expect } from 'vitest';
import { Model } from '../../src/operator/kinds.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { largestDifference, tinyFolder, tinyRecord } from '../unit/ml/pretrained/recorded-encoders.ts';
import { condition, eventually, type Home } from './cluster.ts';

const TOKEN = 'hf_onlyForThisTest';

const manifest = (endpoint: string): string => `
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata: {name: gated}
spec:
  network: gated
  task: embedding
  architecture:
    pretrained: {hub: test/bert, endpoint: "${endpoint}", tokenSecretRef: {name: hub}}
  shards: {count: 1, replicas: 1}
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorNode
metadata: {name: keeper}
spec:
  network: gated
  storage: {size: 16Mi, retain: Delete}`;

const SECRET = `
apiVersion: v1
kind: Secret
metadata: {name: hub}
data: {token: ${Buffer.from(TOKEN).toString('base64')}}`;

/** A gated model is refused until its token is there. Then it is pinned, stored and served, and the token shows nowhere. */
export async function serveGatedModel(home: Home): Promise<void> {
  await using hub = await MockHub.start({ 'test/bert': { folder: tinyFolder('bert'), token: TOKEN } });
  const readyWith = (field: 'reason' | 'status', value: string) =>
    eventually(`Ready of the gated model to be ${value}`, 90, async () => {
      const model = await home.find(Model, 'gated');
      const ready = condition(model, 'Ready');
      if (ready[field] !== value) throw new Error(`${ready.reason}: ${ready.message}`);
      return model;
    });

  await home.apply(manifest(hub.url));
  const denied = await readyWith('reason', 'HubAccessDenied');
  expect(condition(denied, 'Ready').message).toContain('token');

  await home.apply(SECRET);
  const { status } = await readyWith('status', 'True');
  expect(status?.pretrained).toMatchObject({ commit: hub.commit('test/bert'), base: { cid: status?.version?.cid } });

  const { texts = [], embeddings } = tinyRecord('bert');
  const printed = JSON.parse((await home.done('embed', 'gated', texts[0]!, '-o', 'json')).out);
  const embedding = Float32Array.from(printed.embeddings[0].embedding);
  expect(largestDifference(embedding, embeddings.slice(0, 1))).toBeLessThan(1e-4);

  const lists = ['models', 'validatornodes', 'modelshards']
    .map((plural) => `/apis/murmuration.dev/v1alpha1/${plural}`)
    .concat('/api/v1/events', '/api/v1/pods', '/api/v1/configmaps');
  const objects = await Promise.all([home.status('keeper'), ...lists.map((path) => home.client.raw(path))]);
  const logs = (await home.done('logs', 'keeper', '--raw', '--since', '1h')).out;
  for (const text of [JSON.stringify(objects), logs]) {
    expect(text).toContain('HubAccessDenied');
    expect(text).not.toContain(TOKEN);
  }
}
