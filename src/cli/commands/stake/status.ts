import { compareNames } from '../../../lib/base/index.ts';
import { type ChainKey, type ChainView, formatAmount } from '../../../market/chain/index.ts';
import { timeText, tokenSummary, tokens } from '../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { openBonds } from '../../chain/open-bonds.ts';
import { ownKeys, type StakeKey } from '../../chain/stake-keys.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { table } from '../../render/table.ts';

/** Shows all deposits of a deployment, and our validators that have none. */
export async function stakeStatus(flags: ChainFlags, io: Io): Promise<void> {
  const own = await ownKeys(flags, io);
  await withChain(flags, io, async ({ chain, deployment }) => {
    const view = await chain.view({ at: 'latest', keys: own.flatMap(({ key }) => key ?? []) });
    const { period, openedAt, token } = view;
    const keys = view.keys
      .map((key) => keySummary(key, own, view))
      .sort((a, b) => compareNames(a.validator ?? `~${a.owner}`, b.validator ?? `~${b.owner}`));
    if (flags.output === 'json') {
      const owed = view.owed.map((one) => ({ ...one, amount: formatAmount(one.amount, token.decimals) }));
      return printJson(io.out, 'StakeStatus', {
        period,
        isOpen: openedAt !== 0,
        token: tokenSummary(token),
        keys,
        owed,
      });
    }
    const fields = ['validator', 'key', 'state', 'amount', 'weight', 'limit', 'owner'] as const;
    const columns = fields
      .filter((field) => field !== 'validator' || own.length > 0)
      .map((field) => ({ head: field.toUpperCase(), cell: (key: (typeof keys)[number]) => String(key[field] ?? '-') }));
    const lines = [
      `Chain ${deployment.chainId}, period ${period}. A weight of 1 is ${tokens(view.unit, token)}.`,
      ...(keys.length === 0 ? ['There are no deposits.'] : ['', ...table(columns, keys), '']),
      ...keys.flatMap(({ validator, key, freeAt, laterPenalty }) => {
        const less = laterPenalty === '0' ? '' : `, less a penalty of ${laterPenalty} or more`;
        return freeAt === undefined ? [] : `The deposit of ${validator ?? key} is free at ${freeAt}${less}.`;
      }),
      ...view.owed.map(
        ({ contract, account, amount }) => `${account} is owed ${tokens(amount, token)} by ${contract}.`,
      ),
      ...openBonds(
        view,
        keys.map(({ key }) => key),
      ),
      ...(openedAt === 0
        ? ['Deposits count once founders with more than two thirds of the limits have made theirs.']
        : []),
    ];
    io.out.write(`${lines.join('\n').trimEnd()}\n`);
  });
}

function keySummary({ key, limit, deposit }: ChainKey, own: readonly StakeKey[], { token }: ChainView) {
  const isWaiting = deposit?.state === 'Leaving' || deposit?.state === 'Slashed';
  return {
    validator: own.find((one) => one.key === key)?.name,
    key,
    state: deposit?.state ?? 'None',
    amount: formatAmount(deposit?.amount ?? 0n, token.decimals),
    weight: deposit?.weight ?? 0,
    limit,
    owner: deposit?.owner,
    freeAt: isWaiting ? timeText(deposit.freeAt) : undefined,
    laterPenalty: formatAmount(deposit?.laterPenalty ?? 0n, token.decimals),
  };
}
