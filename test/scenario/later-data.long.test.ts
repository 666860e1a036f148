/** Data that come when the pods run already. */
import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model, ValidatorNode } from '../../src/operator/kinds.ts';
import { condition, eventually, Home } from './cluster.ts';

const FLEET = `
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata: {name: tern}
spec: {replicas: 2, template: {spec: {storage: {size: 64Mi}}}}`;
const PODS = ['tern-0', 'tern-1'];
const OWN = 'partition: own, schema: {columns: [{name: age, offset: "50", factor: "0.06"}], classes: [home, admitted]}';

const model = (name: string, data: string): string => `
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata: {name: ${name}}
spec: {data: {${data}, label: outcome, split: {testRows: 30}}, learning: {waitMilliseconds: 1000}, shards: {replicas: 2}}`;
const ward = (letter: string): string => `samples/own-data/ward-${letter}.csv`;

describe('a running fleet', () => {
  let home: Home;
  let first: readonly string[];

  const pods = () => Promise.all(PODS.map(async (name) => (await home.find(Pod, name))!));
  const uids = async () => (await pods()).map(({ metadata }) => metadata.uid);
  const trains = (pod: string, name: string) =>
    eventually(`${pod} to train ${name}`, 120, async () =>
      (await home.status(pod)).models.some((one) => one.name === name && one.age > (one.startedAtAge ?? one.age)),
    );
  const putRows = async (rows: string): Promise<void> => {
    await home.apply(
      JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'rows' }, data: { 'data.csv': rows } }),
    );
    const digest = createHash('sha256').update(rows).digest('hex');
    await eventually('validators to read the rows', 120, async () => {
      const read = (await home.find(Model, 'shared'))?.status?.observedData?.contentDigest;
      return read !== undefined && digest.startsWith(read);
    });
  };

  beforeAll(async () => {
    home = await Home.make();
    const manifest = join(home.folder, 'fleet.yaml');
    await writeFile(manifest, FLEET);
    await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
    first = await uids();
  });
  afterAll(() => home.remove());

  test('trains on a ConfigMap that comes after its Model, and follows an edit, in the same pods', async () => {
    await home.apply(model('shared', 'source: {configMap: {name: rows}}'));
    await putRows(await readFile(ward('a'), 'utf8'));
    for (const pod of PODS) await trains(pod, 'shared');
    await putRows(`${await readFile(ward('a'), 'utf8')}99,99,daily,admitted\n`);
    expect(await uids()).toEqual(first);
  });

  test('trains on own data where they were sent, and on a new export, in the same pods', async () => {
    await home.apply(model('own', OWN));
    expect((await home.murmur('own-data', 'own', ward('a'))).err).toContain('one of: tern-0, tern-1');
    const fits = (status: string) =>
      eventually(
        `OwnDataFit to be ${status}`,
        60,
        async () => condition(await home.find(ValidatorNode, 'tern-0'), 'OwnDataFit').status === status,
      );
    await home.done('own-data', 'own', ward('a'), '--validator', 'tern-0');
    await fits('True');
    await eventually('the other one to lack data', 60, async () =>
      condition(await home.find(ValidatorNode, 'tern-1'), 'Learning').message.includes('murmur own-data'),
    );
    await home.done('own-data', 'own', ward('b'), '--validator', 'tern-1');
    const next = join(home.folder, 'next.csv');
    await writeFile(
      next,
      (await readFile(ward('a'), 'utf8')).replace('outcome', 'result').replaceAll(/^\d+/gm, '$&00'),
    );
    await home.done('own-data', 'own', next, '--validator', 'tern-0', '--label', 'result');
    await fits('False');
    const { message } = condition(await home.find(ValidatorNode, 'tern-0'), 'OwnDataFit');
    expect(message).toContain('Column age has values around [hidden]');
    const advised = /run murmur (.*) on your copy/.exec(message)![1]!.replace('FILE', next).split(' ');
    expect((await home.done(...advised, '--validator', 'tern-0')).err).toMatch(/Column age has values around \d{4}/);
    expect(await uids()).toEqual(first);
  });

  test('has both after a crash while the operator is away', async () => {
    const all = await home.processes();
    const operator = all.find(({ words }) => words.includes(' operator '))!;
    process.kill(operator.pid, 'SIGSTOP');
    onTestFinished(() => void process.kill(operator.pid, 'SIGCONT'));
    for (const { pid, words } of all) if (words.includes(' validator --name ')) process.kill(pid, 'SIGKILL');
    await eventually('both to restart', 60, async () => (await home.restarts('default')) === 2);
    for (const pod of PODS) for (const name of ['shared', 'own']) await trains(pod, name);
  });
});
