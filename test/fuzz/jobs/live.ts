/** The whole way: jobs are submitted to the contracts on Anvil, and a running validator gets the charter that follows from them. */
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { seeded } from '../../../src/lib/base/index.ts';
import { toHex } from '../../../src/market/chain/index.ts';
import { parseStakeKey, StakeKey } from '../../../src/network/trust/index.ts';
import { deployForTest, TOKEN } from '../../unit/market/chain/anvil.ts';
import { eventually, Flock } from '../../unit/validator/flock.ts';
import { OWN, startOwner } from './owner.ts';
import { type Counts, POLICY } from './planned.ts';
import { randomSpec } from './random-specs.ts';
import { chainText, randomTerms } from './random-views.ts';

/** @throws unless the validator loads or refuses each job, and then certifies another version of its own model */
export async function fuzzLive(seed: number, jobs: number): Promise<Counts> {
  const random = seeded(seed);
  await using stack = new AsyncDisposableStack();
  const flock = stack.use(await Flock.make());
  const bird = await flock.hatch('flock-0');
  const key = new StakeKey(parseStakeKey(await readFile(join(bird.folder, 'stake.key'))));
  const market = await deployForTest({ founders: [key] });
  stack.defer(market.stop);
  await market.deposit(key);
  // Without hosts, no spec makes the validator connect to anything.
  const follow = await startOwner({ ...POLICY, maxJobs: 8, hosts: [] });
  const publish = async () => {
    await market.finalize();
    const { charter } = await follow(await market.chain.view({}));
    flock.chain = charter.chain;
    await flock.charter([bird.member], charter.models);
    return charter.models;
  };
  await publish();
  await flock.start(bird);
  for (let at = 0; at < jobs; at++) {
    await market.owner.sender.sendAndWait({
      ...{ do: 'submit', salt: toHex(randomBytes(32)), maxFee: 0, funds: random() < 0.1 ? 1n : 100n * TOKEN },
      ...{ terms: randomTerms(random), peerId: chainText(random, 124), spec: randomSpec(random) },
    });
  }
  const models = await publish();
  const statusOf = async (name: string) =>
    (await flock.status(bird.name)).models.find((model: { name: string }) => model.name === name);
  for (const { name } of models) {
    await eventually(`${name} to be loaded or refused`, 90, async () => {
      const { backend, problem } = (await statusOf(name)) ?? {};
      return backend ?? problem ?? undefined;
    });
  }
  const height = async (): Promise<number> => (await statusOf(OWN)).certified?.age ?? 0;
  const before = await height();
  await eventually('another version of the own model', 90, async () => (await height()) > before || undefined);
  return { jobs, chartered: models.length - 1 };
}
