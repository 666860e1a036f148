import { expect, it } from 'vitest';
import type { Findings } from '../../../../src/operator/model/findings.ts';
import { missingStage } from '../../../../src/operator/model/stages-condition.ts';
import { NOW, receivedReport } from '../cluster.ts';

const STAGES = [0, 1].map((from) => ({ from, to: from + 1 }));

function holderOf(stage: number, isOutOfService = false): object {
  const received = receivedReport('holder', NOW);
  const models = [{ uid: 'uid', stages: [STAGES[stage]] }];
  return { isOutOfService, received: { ...received, report: { ...received.report, models } } };
}

const conditionWith = (...learners: object[]) =>
  missingStage({
    model: {
      metadata: { uid: 'uid' },
      spec: { pipeline: { stages: 2 }, shards: {} },
      status: { conditions: [{ type: 'Serving', status: 'True' }] },
    },
    shards: STAGES.map((layers, index) => ({ metadata: { name: `llama-${index}` }, spec: { index, of: 2, layers } })),
    pretrained: { base: {} },
    learners,
    now: NOW,
  } as unknown as Findings);

it('a stage is unavailable as soon as the pod of its last holder is gone', () => {
  expect(conditionWith(holderOf(0), holderOf(1), holderOf(1, true))).toBeUndefined();
  expect(conditionWith(holderOf(0), holderOf(1, true))).toMatchObject({ status: 'False', reason: 'StageUnavailable' });
});
