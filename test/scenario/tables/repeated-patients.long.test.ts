/** A table with several visits of each patient, under a name that says nothing. Each test continues from the one before. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ModelEvaluation } from '../../../src/api/index.ts';
import { Pod } from '../../../src/lib/kube/index.ts';
import { Model } from '../../../src/operator/kinds.ts';
import { patient } from '../../time-limits.ts';
import { csvOf, IDS, type Visits, visitsOf } from '../../unit/ml/data/groups/made-up.ts';
import { condition, eventually, Home } from '../cluster.ts';

const timeout = patient(300_000);

let home: Home;

const visits = (options: Visits): Buffer =>
  csvOf(visitsOf({ column: 'lfd', id: IDS.scattered, isShuffled: true, ...options }));

async function saved(name: string, options: Visits): Promise<string> {
  await writeFile(join(home.folder, name), visits(options));
  return join(home.folder, name);
}

const putRows = (options: Visits) =>
  home.apply(
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'rows' },
      data: { 'data.csv': String(visits(options)) },
    }),
  );

const applyModel = (name: string, split = '{}') =>
  home.apply(`
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata: {name: ${name}}
spec: {network: trainers, data: {source: {configMap: {name: rows}}, label: ill, split: ${split}}}`);

const heldOutOf = (name: string, isNew: (model: Model) => boolean = () => true) =>
  eventually(`${name} to hold out rows`, 120, async () => {
    const model = await home.find(Model, name);
    const found = condition(model, 'HeldOut');
    return (
      model !== undefined && found.status !== 'Missing' && isNew(model) && { ...found, ...model.status?.heldOut, model }
    );
  });

beforeAll(async () => {
  home = await Home.make();
});
afterAll(() => home.remove());

test('train reports a figure that holds for new patients', { timeout }, async () => {
  const known = await saved('visits.csv', { patients: 300, visits: [6, 6] });
  const trained = await home.done('train', known, '--label', 'ill', '--embedded', '-o', 'json');
  const reported = JSON.parse(trained.out) as ModelEvaluation;
  const others = await saved('others.csv', { from: 1000, patients: 1000, visits: [2, 2] });
  const { metrics, groups } = JSON.parse((await home.done('evaluate', 'visits', others, '-o', 'json')).out);
  expect(groups).toBe(1000);
  expect(metrics.accuracy.value).toBeGreaterThan(reported.intervals!.accuracy!.low);
  expect(metrics.accuracy.value).toBeLessThan(reported.intervals!.accuracy!.high);
});

test('a Model in YAML finds the column, and takes rows that have it', { timeout }, async () => {
  await putRows({ patients: 100 });
  await applyModel('applied');
  expect(await heldOutOf('applied', ({ status }) => status?.version !== undefined)).toMatchObject({
    status: 'True',
    group: 'lfd',
  });
  const { out, err } = await home.done(
    'predict',
    'applied',
    '--file',
    await saved('one.csv', { from: 5000, patients: 1 }),
    '-o',
    'json',
  );
  expect([JSON.parse(out).predictions.length, err]).toEqual([4, expect.not.stringContaining('lfd')]);
});

test('it keeps the column through an export without repeats, and a restart', { timeout }, async () => {
  const digestOf = ({ status }: Model) => status?.observedData?.contentDigest;
  const before = digestOf((await heldOutOf('applied')).model);
  await putRows({ patients: 400, visits: [1, 1] });
  await heldOutOf('applied', (model) => digestOf(model) !== before);
  await home.client.delete(Pod, { namespace: 'default', name: 'trainers-0' });
  await eventually('the new pod to train', 120, async () =>
    (await home.status('trainers-0')).models.some((one) => one.name === 'applied' && 'heldOut' in one),
  );
  expect(await heldOutOf('applied')).toMatchObject({ status: 'True', group: 'lfd' });
});

test('a Model that holds out random rows says that its figures flatter', { timeout }, async () => {
  await putRows({ patients: 100 });
  await applyModel('random', '{findGroups: false}');
  const isFlagged = (model: Model): boolean => condition(model, 'HeldOut').status === 'False';
  expect(await heldOutOf('random', isFlagged)).toMatchObject({ reason: 'RepeatedGroups' });
});
