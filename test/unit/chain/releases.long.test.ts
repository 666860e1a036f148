import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { BYTECODES } from '../../../src/chain/deploy.ts';
import { addressOfKey } from '../../../src/chain/index.ts';
import { constructorArguments } from '../../../src/chain/releases.ts';
import { generateStakeKey, StakeKey } from '../../../src/trust/index.ts';
import { hasHistory } from '../releases/sources.ts';
import { deployForTest, type TestMarket } from './anvil.ts';

const key = new StakeKey(generateStakeKey());

describe.skipIf(!hasHistory()).each(['0.3.0', '0.4.0'] as const)('the client, with contracts of %s,', (release) => {
  let market: TestMarket;
  beforeAll(async () => {
    market = await deployForTest({ founders: [key], release: release === '0.3.0' ? release : undefined });
  });
  afterAll(() => market.stop());

  it('names the release', async () => {
    expect((await market.chain.view()).contractsRelease).toBe(release);
  });

  it('verifies the code, and reads the founders', async () => {
    expect(await market.chain.verify(market.deployment)).toEqual([{ key: addressOfKey(key.publicKey), limit: 100 }]);
  });
});

it('refuses a contract of another release than the rest of its deployment', () => {
  expect(constructorArguments('0.4.0', 'governance', `${BYTECODES.governance}01`)).toBe('0x01');
  expect(constructorArguments('0.3.0', 'governance', `${BYTECODES.governance}01`)).toBeUndefined();
});
