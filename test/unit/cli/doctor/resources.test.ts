import { expect, test } from 'vitest';
import { ValidatorNodeSpec } from '../../../../src/api/index.ts';
import { resourceWarnings } from '../../../../src/cli/doctor/check-resources.ts';

test.each([
  [{}, []],
  [{ limits: { cpu: '1' } }, ['Set resources.limits.memory.']],
  [{ requests: { cpu: '1' } }, ['Set resources.requests.memory.']],
  [{ limits: { memory: '200Mi' } }, ['Lower resources.requests.memory, or raise the limit.']],
])('the defaults that resources %j change are named', (resources, fixes) => {
  const spec = ValidatorNodeSpec.parse({ resources });
  expect(resourceWarnings({ of: 'ValidatorNode lone', spec }).map(({ fix }) => fix)).toEqual(fixes);
});
