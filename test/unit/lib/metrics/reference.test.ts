import { expect, it } from 'vitest';
import { reference } from './reference.ts';

it('describes all metrics in docs/reference/metrics.md (run this test with -u to update the page)', async () => {
  await expect(reference()).toMatchFileSnapshot('../../../../docs/reference/metrics.md');
});
