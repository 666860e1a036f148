import { expect, it } from 'vitest';
import { buildPod } from '../../../../src/operator/node/children/pod.ts';
import { ownDataConditions } from '../../../../src/operator/node/own-data-state.ts';
import type { NodeWorld } from '../../../../src/operator/node/world.ts';
import { Cluster, NOW, nodeOf, receivedReport, SETTING } from '../cluster.ts';

const nodeWith = (data?: object) => new Cluster().put(nodeOf('west', data && { data })) as unknown as NodeWorld['node'];
const OWN = { configMap: 'west' };

it.each([
  ['without own data', undefined, {}, []],
  ['before they are checked', OWN, { models: [{}] }, ['Unknown Pending']],
  ['when they fit', OWN, { models: [{ ownDataAge: 0 }] }, ['True Reconciled']],
  ['with privacy', OWN, { models: [{ ownDataAge: 0, privacy: {} }] }, ['Unknown Reconciled']],
  ['with a warning', OWN, { problems: [{ reason: 'OwnDataMismatch', message: 'income' }] }, ['False OwnDataMismatch']],
])('condition OwnDataFit says what is known %s', (_, data, fields: object, expected) => {
  const said = receivedReport('west', NOW);
  const received = { ...said, report: { ...said.report, ...fields } };
  const conditions = ownDataConditions({ node: nodeWith(data), received, listening: true, now: NOW });
  expect(conditions.map(({ status, reason }) => `${status} ${reason}`)).toEqual(expected);
});

it('only a pod with its own label or dialect gets an argument for them', () => {
  const argsOf = (data: object) =>
    buildPod(nodeWith(data), SETTING).spec!.containers.find(({ name }) => name === 'validator')!.args!;
  const reading = { label: 'price $$', dialect: { dates: 'dayFirst' } };
  const args = argsOf({ ...OWN, ...reading });
  expect(args).toEqual([...argsOf(OWN), '--own-reading', expect.not.stringContaining('$')]);
  expect(JSON.parse(args.at(-1)!)).toEqual(reading);
});

it('a mapping has an argument of its own, which older images refuse', () => {
  const mapping = { columns: [{ name: 'price', factor: '0.01' }] };
  const { args } = buildPod(nodeWith({ ...OWN, mapping }), SETTING).spec!.containers.find(
    ({ name }) => name === 'validator',
  )!;
  expect([args!.at(-2), JSON.parse(args!.at(-1)!)]).toEqual(['--own-mapping', mapping]);
});
