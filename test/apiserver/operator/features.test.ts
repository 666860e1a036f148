import { afterAll, beforeAll, expect, it } from 'vitest';
import { systemClock } from '../../../src/lib/base/index.ts';
import { Model, ValidatorNode } from '../../../src/operator/kinds.ts';
import { LISTEN_MS } from '../../../src/operator/reports/validator-reports.ts';
import { fleet, has, model, type Stage, setStage } from './stage.ts';

let stage: Stage;
let aheadMs = 0;
const overlay = () => stage.overlays.of(`${stage.namespace}/default`);
const metrics = async () => (await fetch(`http://${stage.operator.metricsAddress}/metrics`)).text();

beforeAll(async () => {
  stage = await setStage({ clock: { ...systemClock, monotonic: () => performance.now() + aheadMs } });
  stage.kubelet.onRunning = ({ metadata: { name: holder } }) => {
    const { members = [], models = [] } = overlay()?.charter ?? {};
    const tally = { claimed: 1000, audited: 20, failed: 0 };
    overlay()?.report(holder, {
      manifests: 2,
      models: models.map(({ uid, generation, privacy }) => ({
        ...{ uid, generation, age: 10, loss: 1, accuracy: null, divergence: null },
        ...(privacy && { privacy: { holder: holder.slice(-1).repeat(32), seen: privacy.spent, left: 0 } }),
      })),
      audits: models.flatMap(({ uid }) => members.map(({ peerId }) => ({ model: uid, peerId, ...tally }))),
    });
  };
  const data = { source: { builtin: 'spambase' }, partition: 'own' };
  await stage.apply(model('private', { data, learning: { strategy: 'gossip', privacy: { epsilon: '3', steps: 2 } } }));
  await stage.apply(model('audited', { learning: { audit: {} } }));
  await stage.apply(fleet('flock', 2));
  await stage.until('the operator listens', async () => overlay()?.charter);
  aheadMs = LISTEN_MS;
});
afterAll(() => stage.end());

it('leases the steps of a private Model, and shows that its budget is spent', async () => {
  await stage.until('it is spent', async () =>
    has((await stage.get(Model, 'private'))!, 'Learning', 'False', 'PrivacyBudgetSpent'),
  );
  expect(overlay()?.charter?.models.map(({ privacy }) => privacy?.spent)).toEqual([undefined, 2]);
  await stage.until('the metric follows', async () => /privacy_budget_spent_bool\{.*\} 1/.test(await metrics()));
});

it('shows the work that validators have audited', async () => {
  await stage.until('it is audited', async () => has((await stage.get(Model, 'audited'))!, 'Audited', 'True'));
  await stage.until('the metric follows', async () => /work_steps\{.*"credited"\} 1000/.test(await metrics()));
  await stage.until('the status has it', async () => (await stage.get(ValidatorNode, 'flock-0'))?.status?.work);
});
