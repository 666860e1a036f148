import { failed } from '../../../client/errors.ts';
import { type Call, ChainError, type Proposal } from '../../../market/chain/index.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { namedProposal } from '../../chain/find-proposals.ts';
import { fullId, proposalRows, proposalSummary, proposalWarnings, shortId, stateText } from '../../chain/proposals.ts';
import { transact } from '../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../chain/wallet.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

type Flags = ChainFlags & WalletFlags;

export function governVote(start: string, support: keyof Proposal['votes'], flags: Flags, io: Io): Promise<void> {
  return withChain(flags, io, async (connected) => {
    const { chain } = connected;
    const { token, keys } = await chain.view({ at: 'latest' });
    const proposal = await namedProposal(chain, start, io);
    const name = shortId(proposal.id);
    if (proposal.state !== 'Active') throw failed(`Proposal ${name} is not open for votes. ${stateText(proposal)}`);
    const wallet = await openWallet(flags, io);
    if (!keys.some(({ deposit }) => deposit?.owner === wallet.address)) {
      throw failed(
        `${wallet.address} owns no deposit, so its vote has no weight.`,
        'Use the wallet that has deposited.',
      );
    }
    const title = `Vote "${support}" on proposal ${name}`;
    const warnings = [...proposalWarnings(proposal), 'A vote cannot be changed.'];
    const calls: Call[] = [{ do: 'vote', proposal: proposal.id, support }];
    const plan = { title, contract: 'governance', rows: proposalRows(proposal, token), warnings, calls } as const;
    const isNew = await transact({ connected, wallet, flags }, plan, io).then(
      () => true,
      (error: unknown) => {
        if (error instanceof ChainError && error.contractError === 'GovernorAlreadyCastVote') return false;
        throw error;
      },
    );
    const after = await namedProposal(chain, fullId(proposal.id), io);
    if (flags.output === 'json') return printJson(io.out, 'Voted', { ...proposalSummary(after, token), isNew });
    const said = isNew ? 'Your vote is counted.' : 'You have voted before, and that vote stays.';
    io.out.write(
      `${said} A weight of ${after.votes.for} is for it, and it needs ${after.quorum}. ${stateText(after)}\n`,
    );
  });
}

/** Takes the next step of a proposal that has passed. */
export function governExecute(start: string, flags: Flags, io: Io): Promise<void> {
  return withChain(flags, io, async (connected) => {
    const { chain } = connected;
    const { token, block } = await chain.view({ at: 'latest' });
    let proposal = await namedProposal(chain, start, io);
    const { id, state, eta } = proposal;
    const name = shortId(id);
    if (state === 'Expired')
      throw failed(`Proposal ${name} has expired.`, 'Propose it again, with another description.');
    const step = state === 'Succeeded' ? 'queue' : state === 'Queued' && eta <= block.time ? 'execute' : undefined;
    if (step === undefined && state !== 'Queued' && state !== 'Executed') {
      throw failed(`Proposal ${name} has not passed. ${stateText(proposal)}`);
    }
    if (step !== undefined) {
      const wallet = await openWallet(flags, io);
      const title = step === 'queue' ? `Start the delay of proposal ${name}` : `Put proposal ${name} in force`;
      const review = { title, rows: proposalRows(proposal, token), warnings: proposalWarnings(proposal) };
      await transact(
        { connected, wallet, flags },
        { ...review, contract: 'governance', calls: [{ do: step, proposal: id }] },
        io,
      );
      proposal = await namedProposal(chain, fullId(id), io);
    }
    if (flags.output === 'json') return printJson(io.out, 'ProposalAdvanced', proposalSummary(proposal, token));
    io.out.write(`Proposal ${name}: ${proposal.state}. ${stateText(proposal)}\n`);
  });
}
