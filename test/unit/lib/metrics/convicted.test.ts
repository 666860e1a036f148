import { expect, it } from 'vitest';
import type { ValidatorNode } from '../../../../src/api/index.ts';
import { operatorMetrics } from '../../../../src/operator/context/metrics.ts';

it('the series of a conviction goes away with the stake key, and with the validator', async () => {
  const metrics = operatorMetrics();
  const node = {
    metadata: { namespace: 'd', name: 'v' },
    spec: { network: 'n', stake: { amount: 1 } },
  } as ValidatorNode;
  const conviction = { reason: 'FalseClaim', id: 'a', publicKey: '02ab', model: 'digits' };
  const isShown = async () => (await metrics.registry.metrics()).includes('murmuration_validator_convicted_bool{');
  for (const end of [() => metrics.observeNode(node, {}), () => metrics.forgetNode('d', 'n', 'v')]) {
    metrics.observeNode(node, { conviction });
    expect(await isShown()).toBe(true);
    end();
    expect(await isShown()).toBe(false);
  }
});
