import type { ValidatorContext } from '../context/context.ts';
import type { Service } from '../service.ts';
import { DepositWatch } from './deposit-watch.ts';
import type { SettlementParts } from './parts.ts';

/** Watches the deposit and makes statements, from when the charter names a chain. Before that, the code of statements is not loaded. */
export function followChain(context: ValidatorContext, parts: SettlementParts): Service {
  const { overlay, charter, log } = context;
  const { voting, settling, onNews } = parts;
  const deposit = new DepositWatch({ signer: voting.signer, charter, self: overlay.peerId, onNews, log });
  let run: ((until: AbortSignal) => Promise<void>) | undefined;
  const settle = async (until: AbortSignal): Promise<void> => {
    if (charter()?.chain === undefined) return;
    run ??= await (await import('./build-settlement.ts')).buildSettlement(context, parts);
    await run(until);
  };
  return {
    loops: [
      { what: 'ask the signer about the deposit', everyMs: 1_000, run: () => deposit.look() },
      { what: 'make statements', everyMs: 500, run: settle },
    ],
    report: () => ({ ...deposit.reported(), ...settling.current?.reported() }),
    blocksInUse: () => settling.current?.inUse() ?? [],
  };
}
