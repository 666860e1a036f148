import { loadEncodings } from '../../market/chain/index.ts';
import { STATEMENTS_PROTOCOL } from '../../market/settlement/index.ts';
import type { ChainCharter } from '../../network/membership/index.ts';
import { serve } from '../../network/overlay/index.ts';
import { Books } from './books.ts';
import type { SettlementComponents } from './components.ts';
import { answerWithNews } from './protocol.ts';
import { Settlement } from './settlement.ts';
import { Voters } from './voters.ts';

const VOTING_STEP_MS = 100;
const STEP_MS = 500;

const deploymentId = ({ network, chainId, stakes, genesis }: ChainCharter): string =>
  [network, chainId, stakes, genesis].join('/');

export interface SettlementRunner {
  /** That of the deployment which the charter names; undefined while there is none. */
  current(): Settlement | undefined;
  /** Runs until aborted. It can be called again if it fails. */
  run(until: AbortSignal): Promise<void>;
}

/** Connects the making of statements to the overlay. */
export async function buildSettlement(components: SettlementComponents): Promise<SettlementRunner> {
  const { options, overlay, charter, topology, problems, world, log } = components;
  const encodings = await loadEncodings();
  const voters = new Voters(() => topology().voters());
  let settlement: Settlement | undefined;
  const of = (network: string) => (settlement?.books.network === network ? settlement : undefined);
  answerWithNews(overlay, {
    mayAsk: (peer) => voters.of(peer) !== undefined,
    messages: (network, period) => of(network)?.messages(period) ?? [],
    statements: (network) => of(network)?.books.statements ?? [],
  });
  serve(overlay, STATEMENTS_PROTOCOL, () => settlement?.books.statements ?? []);

  const close = async (): Promise<void> => {
    const closed = settlement;
    settlement = undefined;
    await closed?.stop();
  };
  /** Each deployment has its own books. */
  const step = async (): Promise<boolean> => {
    const chain = charter()?.chain;
    if (settlement?.books.deployment !== (chain && deploymentId(chain))) await close();
    if (chain === undefined) return false;
    if (settlement === undefined) {
      const books = await Books.open({
        stateDir: options.stateDir,
        network: chain.network,
        deployment: deploymentId(chain),
        isOwn: ({ statement, accounts }) =>
          encodings.accountsDigest({ contracts: chain }, accounts) === statement.accounts,
        disk: world.disk,
        problems,
        log,
      });
      settlement = new Settlement({ components, books, voters, encodings });
    }
    return settlement.step(chain);
  };
  const run = async (until: AbortSignal): Promise<void> => {
    while (!until.aborted) {
      const isVoting = await step().catch((error: unknown) => {
        log.error({ err: error }, 'could not continue with the statement; trying again');
        return false;
      });
      await world.sleep(isVoting ? VOTING_STEP_MS : STEP_MS, until).catch(() => undefined);
    }
    await close();
  };
  return { current: () => settlement, run };
}
