import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { callId, deploymentFileSchema, formatAmount, parseAmount } from '../../../../src/market/chain/index.ts';
import { aDeployment, anAddress } from './views.ts';

describe('amounts', () => {
  it('are written as whole tokens, and read back without loss', () => {
    expect([formatAmount(12_500n, 3), formatAmount(5n, 3), formatAmount(100n, 0)]).toEqual(['12.5', '0.005', '100']);
    fc.assert(
      fc.property(
        fc.bigInt({ min: 0n, max: 2n ** 128n }),
        fc.nat(30),
        (amount, decimals) => parseAmount(formatAmount(amount, decimals), decimals) === amount,
      ),
    );
  });

  it.each(['', '-1', '1e3', '1,5', '.5', '0x10', '0.0001'])('refuse %j', (text) => {
    expect(() => parseAmount(text, 3)).toThrow(RangeError);
  });
});

it('names calls by their purpose, in any case of their addresses', () => {
  const key = anAddress(0xab);
  expect(callId({ do: 'collect', job: 3, key: `0x${key.slice(2).toUpperCase()}` })).toBe(`collect/3/${key}`);
  expect(callId({ do: 'forfeit', job: 3, key, index: 7 })).toBe(`forfeit/3/${key}/7`);
});

it('reads the addresses of a deployment file in lower case, and refuses short ones', () => {
  const withJobs = (jobs: string) => {
    const contracts = { ...aDeployment.contracts, jobs };
    return deploymentFileSchema.safeParse({
      v: 1,
      chainId: 1,
      contracts,
      network: 'n',
      endpoints: [],
      transactions: [],
    });
  };
  expect(withJobs(`0x${'AB'.repeat(20)}`).data?.contracts.jobs).toBe(`0x${'ab'.repeat(20)}`);
  expect(withJobs('0xab').success).toBe(false);
});

it('loads neither viem nor the bytecode when src/market/chain is imported', () => {
  const loaded = new Set([new URL('../../../../src/market/chain/index.ts', import.meta.url).href]);
  for (const file of loaded) {
    if (!file.includes('/src/market/chain/') || !file.endsWith('.ts')) continue;
    for (const [, name = ''] of readFileSync(new URL(file), 'utf8').matchAll(
      /^(?:im|ex)port (?!type)[^;]*? from '(.+)'/gm,
    ))
      loaded.add(name.startsWith('.') ? new URL(name, file).href : name);
  }
  expect(loaded).toContain('zod');
  expect([...loaded].filter((name) => /^viem|\/compiled\//.test(name))).toEqual([]);
});
