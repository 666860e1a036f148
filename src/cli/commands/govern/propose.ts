import { failed, usageError } from '../../../client/errors.ts';
import type { Call, Proposal } from '../../../market/chain/index.ts';
import { tokens } from '../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { namedProposal } from '../../chain/find-proposals.ts';
import { fullId, proposalSummary, proposalWarnings, shortId, stateText } from '../../chain/proposals.ts';
import { type ChangeFlags, changesFrom, changeValue } from '../../chain/rule-changes.ts';
import { transact } from '../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../chain/wallet.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

const MAX_DESCRIPTION_LENGTH = 400;

export interface GovernProposeFlags extends ChainFlags, WalletFlags, ChangeFlags {
  readonly description?: string;
}

export function governPropose(flags: GovernProposeFlags, io: Io): Promise<void> {
  const { description = '' } = flags;
  if (description.length > MAX_DESCRIPTION_LENGTH) {
    throw usageError(`--description has more than ${MAX_DESCRIPTION_LENGTH} characters.`, 'Link to a longer text.');
  }
  return withChain(flags, io, async (connected) => {
    const { chain } = connected;
    const view = await chain.view({ at: 'latest' });
    const { token } = view;
    const changes = changesFrom(flags, view);
    const report = (proposal: Proposal, isNew: boolean): void => {
      if (flags.output === 'json') printJson(io.out, 'Proposed', { ...proposalSummary(proposal, token), isNew });
      else
        io.out.write(`Proposal ${shortId(proposal.id)} ${isNew ? 'is made' : 'is the same'}. ${stateText(proposal)}\n`);
    };
    const call: Call = { do: 'propose', changes, description };
    const same = await chain.proposal(call);
    if (same !== undefined && ['Pending', 'Active', 'Succeeded', 'Queued'].includes(same.state))
      return report(same, false);
    if (same !== undefined) {
      throw failed(
        `Proposal ${shortId(same.id)} was the same. ${stateText(same)}`,
        'To repeat it, give another --description.',
      );
    }
    const wallet = await openWallet(flags, io);
    if (!view.keys.some(({ deposit }) => deposit?.owner === wallet.address && deposit.weight > 0)) {
      throw failed(
        `${wallet.address} owns no active deposit, so it cannot propose.`,
        'Use the wallet that has deposited.',
      );
    }
    const spent = changes.find((change) => change.rule === 'spend')?.amount ?? 0n;
    const fees = spent > 0n ? await chain.fees() : 0n;
    const warnings = [
      ...proposalWarnings({ changes, otherCalls: [] }),
      ...(spent > fees
        ? [`The fees are only ${tokens(fees, token)} now. It cannot be executed until they suffice.`]
        : []),
    ];
    const rows = changes.map((change) => [change.rule, changeValue(change, token)] as const);
    const plan = { title: 'Make a proposal', contract: 'governance', rows, warnings, calls: [call] } as const;
    const [receipt] = await transact({ connected, wallet, flags }, plan, io);
    report(await namedProposal(chain, fullId(receipt?.proposal ?? 0n), io), true);
  });
}
