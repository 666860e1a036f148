import type { CharterJob } from '../../network/membership/index.ts';
import type { Service } from '../service.ts';
import type { SettlementRunner } from './build-settlement.ts';
import type { SettlementComponents } from './components.ts';
import { DepositWatch } from './deposit-watch.ts';

export interface ChainFollower extends Service {
  /** See `ownPart`. Undefined also without a chain, and under rules that know no shares. @param peers those that train the job too */
  partOf(job: CharterJob, peers: readonly string[]): number | undefined;
}

/** Watches the deposit and makes statements, from when the charter names a chain. Before that, the code of statements is not loaded. */
export function followChain(components: SettlementComponents): ChainFollower {
  const { overlay, charter, events, log, voting, work } = components;
  const onNews = (): void => void events.emit('news');
  const deposit = new DepositWatch({ signer: voting.signer, charter, self: overlay.peerId, onNews, log });
  let runner: SettlementRunner | undefined;
  const settle = async (until: AbortSignal): Promise<void> => {
    if (charter()?.chain === undefined) return;
    runner ??= await (await import('./build-settlement.ts')).buildSettlement(components);
    await runner.run(until);
  };
  work.on('audited', (model, peer, findings) => runner?.current()?.audited(model, peer, findings));
  work.on('merged', (model, peer, losses) => runner?.current()?.merged(model, peer, losses));
  work.on('trained', (model, steps) => runner?.current()?.trained(model, steps));
  return {
    partOf: (job, peers) => runner?.current()?.partOf(job, peers),
    loops: [
      { what: 'ask the signer about the deposit', everyMs: 1_000, run: () => deposit.look() },
      { what: 'make statements', everyMs: 500, run: settle },
    ],
    report: () => ({ ...deposit.reported(), ...runner?.current()?.reported() }),
    blocksInUse: () => runner?.current()?.inUse() ?? [],
  };
}
