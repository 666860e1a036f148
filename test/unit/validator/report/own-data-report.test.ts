import { expect, it } from 'vitest';
import type { JointCharter } from '../../../../src/network/membership/index.ts';
import { jointReportOf } from '../../../../src/validator/joint/joint-report.ts';
import { CONCEALED_ERROR } from '../../../../src/validator/learn/data/own/own-data.ts';
import { type OwnDataReportOptions, withOwnData } from '../../../../src/validator/report/own-data-report.ts';
import { NOW, receivedReport } from '../../operator/cluster.ts';
import { digits } from '../flock.ts';

const data = { source: { builtin: 'digits' }, partition: 'own' };
const findings = { error: 'secret cell', refusal: 'secret row', misfits: ['secret mean'], age: 700 };
const taskOf = (spec: object = {}) => ({ model: digits({ data, ...spec }), ownData: { findings } });
const { uid } = digits();
const problem = { reason: 'DataMalformed', message: CONCEALED_ERROR };
const models = [{ uid, age: 900, loss: null, accuracy: null, divergence: null, problem }];
const plain = { ...receivedReport('west', NOW).report, models };
const reported = (options: Partial<OwnDataReportOptions> = {}) =>
  withOwnData(plain, { tasks: [taskOf()], members: [{ role: 'validator' }], label: undefined, ...options });

it('the owner gets all details', () => {
  expect(
    JSON.stringify(reported())
      .match(/secret \w+/g)
      ?.sort(),
  ).toEqual(['secret cell', 'secret mean', 'secret row']);
});

it('a message that hides cells names the command that shows them, however long it is', () => {
  const ownData = { findings: { error: `Row 7 has [hidden]. ${'Fix it. '.repeat(99)}`, misfits: [] } };
  const [model] = reported({ tasks: [{ ...taskOf(), ownData }] }).models;
  expect(model?.problem?.message).toMatch(/^Row 7 .* run murmur data SHARED --own FILE on your copy\.$/);
});

it('other owners get the same report as without findings', () => {
  const joint = { owner: 'west', number: 1 } as JointCharter;
  const options = { joint, models: [{ ...digits(), uid }], votingAge: () => 5, evidence: {} };
  expect(jointReportOf(reported(), options)).toEqual(jointReportOf(plain, options));
});

it('a network with users, who receive reports, gets only the reasons', () => {
  const report = reported({ members: [{ role: 'validator' }, { role: 'user' }] });
  expect(JSON.stringify(report)).not.toContain('secret');
  expect(report.problems.map(({ reason }) => reason)).toEqual(['OwnDataOutdated', 'OwnDataMismatch']);
});

it('if any Model has privacy, the report does not even tell whether the rows fit', () => {
  const report = reported({ tasks: [taskOf(), taskOf({ learning: { privacy: { epsilon: '3' } } })] });
  expect(JSON.stringify(report)).not.toMatch(/secret|Mismatch/);
});

it('one label column for Models with different labels gets a warning', () => {
  const tasks = ['churn', 'fraud'].map((label) => taskOf({ data: { ...data, label } }));
  expect(JSON.stringify(reported({ tasks, label: 'y' }))).toContain('the labels churn, fraud');
  expect(JSON.stringify(reported({ tasks }))).not.toContain('churn');
});
