import { formatAmount, type Proposal } from '../../../market/chain/index.ts';
import { shown } from '../../../network/joint/index.ts';
import { type Token, tokenSummary, tokens } from '../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { gapText, listProposals } from '../../chain/find-proposals.ts';
import { proposalRows, proposalSummary, shortId, stateText } from '../../chain/proposals.ts';
import { changeValue, presentRules } from '../../chain/rule-changes.ts';
import { rowLines } from '../../chain/transact.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

export function governList(flags: ChainFlags, io: Io): Promise<void> {
  return withChain(flags, io, async ({ chain }) => {
    const { proposals, missingUntil } = await listProposals(chain, io);
    if (missingUntil !== undefined) io.err.write(`! ${gapText(missingUntil)}\n`);
    const [view, fees] = await Promise.all([chain.view({ at: 'latest' }), chain.fees()]);
    const { token, rules } = view;
    if (flags.output === 'json') {
      const { fee, penalties, bonds, order, release } = rules;
      const amount = (value: bigint): string => formatAmount(value, token.decimals);
      return printJson(io.out, 'ProposalList', {
        token: tokenSummary(token),
        rules: {
          fee: fee / 100,
          firstPenalty: penalties.first / 100,
          multiplier: penalties.multiplier,
          verdictPenalty: penalties.verdict / 100,
          jobBond: amount(bonds.job),
          holdingBond: amount(bonds.holding),
          challengeFee: amount(bonds.challenge),
          order,
          release: release && { version: shown(release.version, 64), digest: `sha256:${release.digest.slice(2)}` },
        },
        fees: amount(fees),
        proposals: proposals.map((one) => proposalSummary(one, token)),
        missingUntil,
      });
    }
    const none = missingUntil === undefined ? 'There are no proposals.' : 'No proposal was found so far.';
    const lines = [
      'Rules in force',
      ...rowLines(presentRules(view).map((rule) => [rule.rule, changeValue(rule, token)])),
      `Fees that can be spent: ${tokens(fees, token)}`,
      ...(proposals.length === 0 ? ['', none] : proposals.flatMap((one) => linesOf(one, token))),
    ];
    io.out.write(`${lines.join('\n')}\n`);
  });
}

function linesOf(proposal: Proposal, token: Token): string[] {
  const { id, state, votes, quorum } = proposal;
  const needed = quorum === undefined ? '' : `; it needs ${quorum}`;
  const counted = `${votes.for} for, ${votes.against} against, ${votes.abstain} abstained${needed}`;
  return [
    '',
    `Proposal ${shortId(id)}: ${state}`,
    ...rowLines([...proposalRows(proposal, token), ['votes', counted]]),
    `  ${stateText(proposal)}`,
  ];
}
