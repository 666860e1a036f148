import { afterEach, beforeEach, expect, it } from 'vitest';
import { systemClock } from '../../../src/lib/base/index.ts';
import { ValidatorNode } from '../../../src/operator/kinds.ts';
import { fleet, model, type Stage, setStage, untilSettled } from './stage.ts';

let stage: Stage;
/** How far the clocks of the operator were moved, ms. */
const ahead = { wall: 0, monotonic: 0 };
const clock = {
  ...systemClock,
  now: () => Date.now() + ahead.wall,
  monotonic: () => performance.now() + ahead.monotonic,
};

beforeEach(async () => {
  stage = await setStage({ clock });
});
afterEach(() => stage.end());

it('lowers the factor of a badly rated validator after its first hour, and shows it in status and metrics', async () => {
  const overlay = () => stage.overlays.of(`${stage.namespace}/default`);
  const member = () => overlay()?.charter?.members.find(({ name }) => name === 'flock-1');
  const stake = async () => (await stage.get(ValidatorNode, 'flock-1'))?.status?.stake;
  stage.kubelet.onRunning = ({ metadata }) => {
    const { peerId = '' } = member() ?? {};
    const reputation = [{ peerId, storage: 0.3, learning: 0.3, interactions: 0.3 }];
    overlay()?.report(metadata.name, { countsFactors: true, reputation });
  };
  await stage.apply(fleet('flock', 2, { stake: { amount: 7 } }));
  await untilSettled(stage, 'flock', 2);
  expect(await stake()).toMatchObject({ factor: '1', votingWeight: '7' });
  Object.assign(ahead, { wall: 3_600_000, monotonic: 30_000 });
  // Timers do not follow the clock, so something else has to cause a reconcile.
  await stage.apply(model('digits'));
  await stage.until('the factor has fallen', async () => (await stake())?.factor === '0.8');
  expect(await stake()).toMatchObject({ votingWeight: '5.6' });
  expect(member()).toMatchObject({ weight: 7, factor: 80, earlierFactor: 100 });
  const metric = `murmuration_validator_voting_weight{namespace="${stage.namespace}",network="default",validator="flock-1"} 5.6`;
  await stage.until('the metric follows', async () =>
    (await (await fetch(`http://${stage.operator.metricsAddress}/metrics`)).text()).includes(metric),
  );
});
