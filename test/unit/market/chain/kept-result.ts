// A closed job whose result one key keeps.
import { randomBytes } from 'node:crypto';
import { addressOfKey, ZERO_HASH } from '../../../../src/market/chain/index.ts';
import { pieceRootOf } from '../../../../src/network/chunks/index.ts';
import { deployForTest, type TestOptions, TOKEN } from './anvil.ts';
import { aHash, newKey, submitCall } from './calls.ts';

export type KeptResult = Awaited<ReturnType<typeof deployWithHolder>>;

/** The owner is also the buyer. @param pieces the attested number, if nobody needs to answer */
export async function deployWithHolder(options: Omit<TestOptions, 'founders'>, pieces = 8) {
  const stakeKey = newKey();
  const key = addressOfKey(stakeKey.publicKey);
  const market = await deployForTest({ ...options, founders: [stakeKey] });
  // Only `skipPeriods` moves the clock, so that no deadline passes on a slow machine.
  await market.anvil.request('anvil_setBlockTimestampInterval', 0);
  const { sender } = market.owner;
  const bytes = randomBytes(8 * 1024);
  await market.deposit(stakeKey);
  await sender.sendAndWait(submitCall());
  const period = (await market.skipPeriods(2)) - 1;
  const digests = { version: aHash(), model: aHash(), parent: ZERO_HASH, spec: aHash(), data: aHash() };
  const versions = [{ job: 1, height: 100, ...digests, ...(await pieceRootOf([bytes])), pieces }];
  const reports = [{ job: 1, work: [0], pays: [], abandoned: [], isDone: true }];
  await sender.sendAndWait({
    do: 'settle',
    certified: await market.certify([stakeKey], { period, reports, versions }),
  });
  await sender.sendAndWait({ do: 'close', job: 1 });
  await sender.sendAndWait({ do: 'offer', job: 1, holders: 1, periods: 1000, funds: TOKEN });
  await sender.sendAndWait({ do: 'hold', job: 1, key });
  await market.finalize();
  return {
    ...{ ...market, key, bytes },
    challenge: (index: number) => sender.sendAndWait({ do: 'challenge', job: 1, key, index }),
    /** No time passes with these blocks. On a busy machine, a single request for all would time out. */
    async mine(blocks: number): Promise<void> {
      for (let left = blocks; left > 0; left -= 100) await market.anvil.request('anvil_mine', Math.min(left, 100), 0);
    },
  };
}
