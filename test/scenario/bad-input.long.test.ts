import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ConfigMap, Pod } from '../../src/lib/kube/index.ts';
import { Model, ValidatorNode } from '../../src/operator/kinds.ts';
import { condition, eventually, Home } from './cluster.ts';
import { serveGatedModel } from './gated-model.ts';

/** A Model with data from a key of the ConfigMap `rows`. */
const model = (name: string, key: string, sha256?: string): string => `
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata: {name: ${name}}
spec:
  network: default
  data:
    source: {configMap: {name: rows, key: ${key}}}
    ${sha256 === undefined ? '' : `sha256: "${sha256}"`}
    classes: 10
    scale: "16"
    split: {seed: 42, testRows: 60}
  learning: {waitMilliseconds: 1000}
  versions: {everyAge: 100000}
---`;

const node = (name: string, spec: string): string => `
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorNode
metadata: {name: ${name}}
spec:
  resources: {requests: {cpu: 50m, memory: 128Mi}}
  storage: {size: 16Mi, retain: Delete}
${spec}
---`;

describe.concurrent('wrong input leads to a condition with a reason and a fix, and correcting the spec is enough', () => {
  let home: Home;
  let image: string;
  const digest = new Map<string, string>();

  const refused = async (kind: typeof Model | typeof ValidatorNode, name: string, reason: string, words: RegExp) => {
    const ready = await eventually(`${name} to be refused as ${reason}`, 60, async () => {
      const now = condition(await home.find(kind as typeof Model, name), 'Ready');
      return now.status === 'False' && now.reason === reason && now;
    });
    expect(ready.message).toMatch(words);
  };
  const accepted = (kind: typeof Model | typeof ValidatorNode, name: string, type: string) =>
    eventually(`${name} to be ${type}`, 60, async () => {
      const { status, reason, message } = condition(await home.find(kind as typeof Model, name), type);
      if (status !== 'True') throw new Error(`${reason}: ${message}`);
      return true;
    });

  beforeAll(async () => {
    home = await Home.make();
    const lines = gunzipSync(await readFile('data/digits.csv.gz'))
      .toString()
      .trimEnd()
      .split('\n')
      .slice(0, 400);
    const files: Readonly<Record<string, readonly string[]>> = {
      'good.csv': lines,
      'ragged.csv': lines.with(200, lines[200]!.split(',').slice(2).join(',')),
      'out-of-range.csv': lines.with(300, lines[300]!.replace(/\d+$/, '12')),
    };
    const data = Object.fromEntries(Object.entries(files).map(([name, rows]) => [name, `${rows.join('\n')}\n`]));
    for (const [name, text] of Object.entries(data)) digest.set(name, createHash('sha256').update(text).digest('hex'));
    const manifest = `${home.folder}/learner.yaml`;
    await writeFile(manifest, node('learner', ''));
    await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
    // Read it before the tests: a token adds a volume, so the pod is replaced and for a moment does not exist.
    image = await eventually('the pod', 60, async () => (await home.find(Pod, 'learner'))?.spec?.containers[0]?.image);
    await home.client.create(ConfigMap, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'rows', namespace: 'default' },
      data,
    });
  });
  afterAll(() => home.remove());

  test('a Model with a new ConfigMap learns in the same pod', { concurrent: false }, async () => {
    const { uid } = (await home.find(Pod, 'learner'))!.metadata;
    await home.apply(model('good', 'good.csv'));
    await accepted(Model, 'good', 'Learning');
    expect((await home.find(Pod, 'learner'))?.metadata.uid).toBe(uid);
    await home.client.delete(Model, { namespace: 'default', name: 'good' });
  });

  test('a gated pretrained model without its token: HubAccessDenied', () => serveGatedModel(home));

  test.each([
    ['missing', 'DataUnreachable', /missing\.csv/, undefined],
    ['wrong-digest', 'DataDigestMismatch', /sha256/, '0'.repeat(64)],
    ['ragged', 'DataMalformed', /(row|line) 20[12]/i, undefined],
    ['out-of-range', 'LabelOutOfRange', /Row 301 .* has label \[hidden\]/, undefined],
  ])('a model whose data are %s: %s', async (name, reason, words, sha256) => {
    await home.apply(model(name, name === 'wrong-digest' ? 'good.csv' : `${name}.csv`, sha256));
    await refused(Model, name, reason, words);
    await home.apply(model(name, 'good.csv', digest.get('good.csv')));
    await accepted(Model, name, 'Learning');
    expect(await home.restarts('default')).toBe(0);
  });

  test('an image that does not exist: ImagePullFailed', async () => {
    await home.apply(node('no-image', '  image: localhost/no-such-image:1'));
    await refused(ValidatorNode, 'no-image', 'ImagePullFailed', /localhost\/no-such-image:1/);
    await home.apply(node('no-image', `  image: ${image}`));
    await accepted(ValidatorNode, 'no-image', 'PodReady');
  });

  test('a stake secret of the wrong shape: KeyMalformed', async () => {
    const secret = (data: Buffer) => `
apiVersion: v1
kind: Secret
metadata: {name: my-stake}
data: {stake.key: ${data.toString('base64')}}`;
    await home.apply(secret(Buffer.from('correct horse battery staple')));
    await home.apply(node('bad-stake', '  stake: {amount: 1, keySecretRef: {name: my-stake}}'));
    await refused(ValidatorNode, 'bad-stake', 'KeyMalformed', /my-stake/);
    expect(await home.find(Pod, 'bad-stake')).toBeUndefined();
    await home.apply(secret(createHash('sha256').update('a good key').digest()));
    await accepted(ValidatorNode, 'bad-stake', 'PodReady');
  });

  test('an invalid spec is rejected with a message that says what to do', async () => {
    const both = model('both', 'good.csv').replace('configMap:', 'builtin: digits, configMap:');
    await expect(home.apply(both)).rejects.toThrow(/data\.source must set exactly one of builtin, url, configMap/);
  });
});
