import { expect, it } from 'vitest';
import type { Charter } from '../../../../src/network/membership/index.ts';
import { createValidatorMetrics } from '../../../../src/validator/context/metrics.ts';
import { modelSeriesService } from '../../../../src/validator/report/metrics-refresh.ts';

it('a validator removes the series of deleted Models, and no others', async () => {
  const metrics = createValidatorMetrics();
  for (const model of ['here', 'newer', 'deleted', '']) {
    metrics.votes.inc({ model, verdict: 'accepted' });
    metrics.predictionSeconds.observe({ model, code: 200 }, 1);
    metrics.updates.set({ model }, 1);
  }
  const series = async () => (await metrics.registry.metrics()).split('\n').filter((line) => line.startsWith('murmur'));
  const before = await series();
  const charter = { models: [{ name: 'here' }], unreadable: [{ name: 'newer' }] } as unknown as Charter;
  await modelSeriesService(metrics, () => charter).loops![0]!.run(new AbortController().signal);
  expect(await series()).toEqual(before.filter((line) => !line.includes('"deleted"')));
});
