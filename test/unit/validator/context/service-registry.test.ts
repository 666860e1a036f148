import { expect, it } from 'vitest';
import { ServiceRegistry } from '../../../../src/validator/context/service-registry.ts';

it('refuses to list services until all are built, and then leaves out those that a role lacks', () => {
  const registry = new ServiceRegistry();
  expect(registry.all).toThrow('before all of them were built');
  const [first, second] = [{ loops: [] }, {}];
  registry.register({ first, absent: undefined, second });
  expect(registry.all()).toEqual([first, second]);
});
