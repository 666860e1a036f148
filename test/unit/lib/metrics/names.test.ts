import { describe, expect, it } from 'vitest';
import { operatorMetrics } from '../../../../src/operator/context/metrics.ts';
import { createValidatorMetrics } from '../../../../src/validator/context/metrics.ts';
import { type Declared, declared, isDeprecated, ofOperator, ofValidator } from './registries.ts';

const all = { operator: declared(ofOperator()), validator: declared(ofValidator()) };

/** Whether the name says what kind of metric it is, as Prometheus wants it. */
const isFitting = ({ name, type }: Declared): boolean =>
  type === 'counter' ? name.endsWith('_total') : !/_(total|count|sum|bucket)$/.test(name);

describe.each(Object.entries(all))('the metrics of the %s', (_, metrics) => {
  it('have names that fit their types, except those of earlier releases', () => {
    expect(metrics.filter((metric) => !isDeprecated(metric) && !isFitting(metric)).map(({ name }) => name)).toEqual([]);
  });

  it('say which present metric replaces a deprecated one', () => {
    const present = new Set(metrics.filter((metric) => !isDeprecated(metric)).map(({ name }) => name));
    const successors = metrics.filter(isDeprecated).map(({ help }) => /([a-z]\w+_\w+)(?=[,)])/.exec(help)?.[1] ?? help);
    expect(successors.length).toBeGreaterThan(3);
    expect(successors.filter((name) => !present.has(name))).toEqual([]);
  });
});

it('has no name that means one thing for the operator and another for a validator', () => {
  const ofOne = new Set(all.operator.filter((one) => !isDeprecated(one)).map(({ name }) => name));
  const both = all.validator.filter((one) => !isDeprecated(one) && ofOne.has(one.name)).map(({ name }) => name);
  expect(both.filter((name) => !/^(nodejs_|process_|murmuration_build_info$)/.test(name))).toEqual([]);
});

it('keeps the names of release 0.1.0, with the same values', async () => {
  const validator = createValidatorMetrics();
  validator.updates.set({ model: 'digits' }, 7);
  validator.peers.set(3);
  const text = await validator.registry.metrics();
  expect(text).toContain('\nmurmuration_local_updates{model="digits"} 7\n');
  expect(text).toContain('\nmurmuration_model_updates_count{model="digits"} 7\n');
  expect(text).toContain('\nmurmuration_peers_count 3\n');
  const operator = operatorMetrics();
  operator.observeNetwork('garden', 'default', 4, 5);
  expect(await operator.registry.metrics()).toContain(
    '\nmurmuration_charter_members_count{namespace="garden",network="default"} 5\n',
  );
  operator.gauges.reset();
  expect(await operator.registry.metrics()).not.toContain('garden');
});
