import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type Address,
  addressOfKey,
  type CertifiedStatement,
  type JobTerms,
} from '../../../../src/market/chain/index.ts';
import { fetchStatements } from '../../../../src/market/settlement/index.ts';
import type { ChainCharter } from '../../../../src/network/membership/index.ts';
import type { Overlay } from '../../../../src/network/overlay/index.ts';
import { StakeKey } from '../../../../src/network/trust/index.ts';
import { charterJobs } from '../../../../src/operator/jobs/charter-jobs.ts';
import { deployForTest, type TestMarket, TOKEN } from '../../market/chain/anvil.ts';
import { submitCall } from '../../market/chain/calls.ts';
import { eventually, type Flock } from '../flock.ts';

export type Egg = Awaited<ReturnType<Flock['hatch']>>;

const PERIOD_SECONDS = 3600;
/** While a statement is waited for, the clock gains this with each look, so that a silent proposer costs little time. */
const HURRY_MS = 2000;

export const keyOf = ({ member }: Egg): Address => addressOfKey(member.stakeKey);

/** A chain with deposits and one job, the wall clock of its validators, and what their operators would do. */
export class Stage implements AsyncDisposable {
  readonly market: TestMarket;
  readonly #model: string;
  #offset = 0;

  private constructor(market: TestMarket, model: string) {
    this.market = market;
    this.#model = model;
  }

  /** Each key deposits so many tokens, and takes the job. */
  static async open(
    deposits: readonly (readonly [Egg, number])[],
    job: {
      readonly model: string;
      readonly pay: JobTerms['pay'];
      readonly network?: string;
      readonly release?: '0.3.0';
    },
  ): Promise<Stage> {
    const founders = deposits.map(([egg, limit]) => ({ key: keyOf(egg), limit }));
    const { model, pay, ...deployment } = job;
    const market = await deployForTest({ founders, periodSeconds: PERIOD_SECONDS, ...deployment });
    const terms = { pay, work: 10 ** 7, periods: 100, firstPrice: TOKEN, maxPrice: 2n * TOKEN };
    await market.owner.sender.sendAndWait(submitCall({ terms }));
    for (const [egg, tokens] of deposits) {
      const key = new StakeKey(await readFile(join(egg.folder, 'stake.key')));
      await market.deposit(key, { amount: BigInt(tokens) * TOKEN });
      await market.owner.sender.sendAndWait({ do: 'take', job: 1, key: keyOf(egg) });
    }
    return new Stage(market, model);
  }

  readonly now = (): number => Date.now() + this.#offset;

  view() {
    return this.market.chain.view({ at: 'latest' });
  }

  async charter(): Promise<ChainCharter> {
    const view = await this.view();
    const { chainId, contracts } = this.market.deployment;
    const { network, genesis, periodSeconds, nextPeriod, snapshots } = view;
    const matches = view.jobs.map((job) => ({ job, phase: 'Training' as const }));
    return {
      ...{ chainId, stakes: contracts.stakes, jobs: contracts.jobs, network, genesis, periodSeconds, nextPeriod },
      ...{ isOpen: view.openedAt > 0, snapshots, hosts: [] },
      keys: view.keys.map(({ key, limit, deposit }) => {
        return { key, limit, wanted: limit, ...(deposit && { state: deposit.state, isJudged: deposit.isJudged }) };
      }),
      work: charterJobs(matches, { view, accepts: undefined, uidOf: () => this.#model }),
    };
  }

  async nextPeriod(): Promise<void> {
    const period = await this.market.skipPeriods(1);
    this.#offset = (this.market.genesis + period * PERIOD_SECONDS) * 1000 - Date.now();
  }

  /** Fetches a statement as an operator does, once the validator has it. */
  statement(period: number, operator: Overlay, { member }: Egg): Promise<CertifiedStatement> {
    return eventually(`the statement of period ${period}`, 60, async () => {
      // Not into the next period.
      this.#offset += (this.now() / 1000 - this.market.genesis) % PERIOD_SECONDS < 1800 ? HURRY_MS : 0;
      const statements = await fetchStatements(operator, member.peerId).catch(() => []);
      return statements.find(({ statement }) => statement.period === period);
    });
  }

  async settle(certified: CertifiedStatement): Promise<void> {
    await this.market.owner.sender.sendAndWait({ do: 'settle', certified });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.market.stop();
  }
}

/** Waits until an auditor has seen more work of each of these, under the names that it knows them by. */
export async function untilAudited(flock: Flock, auditor: string, names: readonly string[]): Promise<void> {
  const claimed = async (): Promise<number[]> => {
    const audits: { validator: string; claimed: number }[] = (await flock.status(auditor)).models[0]?.audits ?? [];
    return names.map((name) => audits.find(({ validator }) => validator === name)?.claimed ?? 0);
  };
  const before = await claimed();
  await eventually(`${auditor} to audit ${names}`, 60, async () => {
    return (await claimed()).every((steps, at) => steps > before[at]!) || undefined;
  });
}
