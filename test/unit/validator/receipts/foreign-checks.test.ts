import { expect, it } from 'vitest';
import type { Call } from '../../../../src/ml/serving/index.ts';
import { ForeignChecks } from '../../../../src/validator/receipts/foreign-checks.ts';

const CHECK: Call = { verb: 'predict', body: '{}', cid: 'version', needsReceipt: true };

it('another owner gets only signed answers of shared models, and a tenth of the time', async () => {
  let now = 0;
  const checks = new ForeignChecks({
    isShared: (uid) => uid === 'shared',
    monotonic: () => now,
    server: {
      async answerForwarded() {
        now += 500;
        return { status: 200, body: '{}', served: 'version' };
      },
    },
  });
  const answers = async (uid: string, call: Call, owner = 'b') => (await checks.answer(uid, call, owner)) !== undefined;
  expect(await answers('private', CHECK)).toBe(false);
  expect(await answers('shared', { ...CHECK, needsReceipt: false })).toBe(false);
  expect(await answers('shared', CHECK)).toBe(true);
  now = 4999;
  expect(await answers('shared', CHECK)).toBe(false);
  expect(await answers('shared', CHECK, 'c')).toBe(true);
  expect(await answers('shared', CHECK)).toBe(true);
});
