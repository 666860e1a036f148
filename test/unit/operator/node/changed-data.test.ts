import { expect, it } from 'vitest';
import { findCondition } from '../../../../src/api/index.ts';
import { planNode } from '../../../../src/operator/node/plan.ts';
import { nodeStatus } from '../../../../src/operator/node/status.ts';
import { Cluster, NOW, nodeOf, receivedReport } from '../cluster.ts';

/** The condition Ready of a running validator that reports this problem of its model. */
function readyWith(reason: string) {
  const cluster = new Cluster();
  cluster.put(nodeOf('solo'));
  for (let round = 0; round < 20; round++) {
    for (const action of planNode(cluster.nodeWorld('solo')!)) {
      cluster.perform(action, () => cluster.writeNodeStatus('solo'));
    }
    cluster.kubelet('solo');
    cluster.writeNodeStatus('solo');
  }
  const said = receivedReport('solo', NOW);
  const problem = { reason, message: 'The data are not those that 3 other validators have read.' };
  const models = [{ uid: 'uid-model', age: 100, loss: null, accuracy: null, divergence: null, problem }];
  const world = cluster.nodeWorld('solo', { received: { ...said, report: { ...said.report, models } } })!;
  return findCondition({ status: nodeStatus(world, new Map()) }, 'Ready');
}

it('a validator is not Ready while it waits because the data were changed', () => {
  expect(readyWith('DataChanged')).toMatchObject({
    status: 'False',
    reason: 'DataChanged',
    message: 'The data are not those that 3 other validators have read.',
  });
});

it('other problems with the data of a model leave the validator Ready, since it still votes and stores chunks', () => {
  expect(readyWith('DataMalformed')).toMatchObject({ status: 'True' });
});
