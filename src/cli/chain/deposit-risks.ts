/** What an owner can lose by a deposit. Pure. */

import { duration } from '../../client/numbers.ts';
import {
  type Address,
  type ChainKey,
  type ChainView,
  type Deposit,
  dueDeposit,
  ZERO_HASH,
} from '../../market/chain/index.ts';
import type { Agreement } from '../../network/joint/index.ts';
import { percent, tokens, WHOLE } from './amounts.ts';
import { exposuresOf, MOVE_FIX } from './exposures.ts';
import { agreementPowers, ownerNames, quorumWithout, statementPowers } from './quorums.ts';
import { NOTICE_PERIODS } from './stake-keys.ts';

export interface RiskOptions {
  /** Before the payments, with all keys of the network. */
  readonly view: ChainView;
  /** What is about to be paid, by key. */
  readonly payments: ReadonlyMap<Address, bigint>;
  readonly wallet: Address;
  /** The keys of all our validators that can have a deposit. */
  readonly ours: readonly Address[];
  /** In a joint network, the one in force. */
  readonly agreement: Pick<Agreement, 'owners'> | undefined;
}

const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((all, one) => all + one, 0n);
const principalOf = (deposits: readonly Deposit[]): bigint => sum(deposits.map(({ principal }) => principal));
const share = (part: bigint, all: bigint): string => percent(Number((2n * part * BigInt(WHOLE) + all) / (2n * all)));
const heldIn = (keys: readonly ChainKey[]): Deposit[] =>
  keys.flatMap(({ deposit }) => (deposit === undefined || deposit.state === 'Withdrawn' ? [] : deposit));

/** The warnings of `murmur stake deposit`. */
export function depositRisks(options: RiskOptions): string[] {
  const { payments, wallet, agreement } = options;
  const view = afterPaying(options.view, wallet, ({ key }) => payments.get(key) ?? 0n);
  const notice = duration(1000 * NOTICE_PERIODS * view.periodSeconds);
  const exposures = exposuresOf(view, ownerNames(agreement));
  return [
    ...doubleVoteRisks({ ...options, view }),
    `False training or a forged answer costs ${percent(view.rules.penalties.verdict)}.`,
    ...removalRisks({ ...options, view }),
    `A deposit ${view.hasFixedDeposits ? 'can be raised only with its agreed weight' : 'cannot be raised'}. It returns ${notice} after notice.`,
    ...exposures,
    ...(exposures.length > 0 ? [`Run \`murmur doctor\` before you deposit here. ${MOVE_FIX}`] : []),
    'No independent party has audited the contracts.',
  ];
}

function afterPaying(view: ChainView, owner: Address, paymentOf: (key: ChainKey) => bigint): ChainView {
  const empty: Deposit = {
    owner,
    operator: owner,
    identity: ZERO_HASH,
    state: 'Active',
    principal: 0n,
    amount: 0n,
    weight: 0,
    freeAt: 0,
    laterPenalty: 0n,
    isJudged: false,
  };
  const keys = view.keys.map((key) => {
    const [paid, before] = [paymentOf(key), key.deposit ?? empty];
    if (paid === 0n) return key;
    const [principal, amount] = [before.principal + paid, before.amount + paid];
    return { ...key, deposit: { ...before, principal, amount, weight: Number(amount / view.unit) } };
  });
  return { ...view, keys };
}

/** What deposits lose if their keys are slashed now: the penalty of `Stakes.slash`, and `Deposits.laterPenalty`. */
function doubleVoteCost({ keys, block, rules }: ChainView, offenders: readonly Deposit[]): bigint {
  const { first, multiplier } = rules.penalties;
  const held = heldIn(keys);
  const recent = held.filter(({ state, freeAt }) => state === 'Slashed' && freeAt > block.time);
  const [slashed, all] = [principalOf([...recent, ...offenders]), principalOf(held)];
  return sum(
    offenders.map(({ principal, amount }) => {
      const cost = (amount * BigInt(first)) / BigInt(WHOLE) + (principal * BigInt(multiplier) * slashed) / all;
      return cost < amount ? cost : amount;
    }),
  );
}

function doubleVoteRisks({ view, payments, wallet, ours }: RiskOptions): string[] {
  const [largest] = heldIn(view.keys.filter(({ key }) => payments.has(key))).sort((a, b) =>
    Number(b.principal - a.principal),
  );
  if (largest === undefined) return [];
  const loss = (at: ChainView, offenders: readonly Deposit[]): string => {
    const cost = doubleVoteCost(at, offenders);
    return `${tokens(cost, view.token)} (${share(cost, sum(offenders.map(({ amount }) => amount)))})`;
  };
  const complete = afterPaying(view, wallet, (key) => {
    if (view.hasFixedDeposits) return dueDeposit(view, key);
    const room = key.deposit === undefined ? BigInt(key.limit) * view.unit : 0n;
    return room < largest.principal ? room : largest.principal;
  });
  const [now, later] = [view, complete].map((at) => loss(at, [largest]));
  const own = heldIn(view.keys.filter(({ key }) => ours.includes(key))).filter(({ state }) => state !== 'Slashed');
  const which = new Set(payments.values()).size > 1 ? 'The key with the largest' : 'A key with this';
  return [
    `${which} deposit has ${share(largest.principal, principalOf(heldIn(view.keys)))} of all deposits. If it votes twice, even by accident, it loses ${now}, and more if others do too.`,
    later !== now &&
      `Once the other keys have deposited ${view.hasFixedDeposits ? 'as agreed' : 'as much'}, it loses ${later}.`,
    own.length > 1 &&
      `If your ${own.length} keys all vote twice, as in a copy of your cluster, they lose ${loss(view, own)}.`,
  ].filter((line) => line !== false);
}

function removalRisks({ view, wallet, ours, agreement }: RiskOptions): string[] {
  const agreed = ownerNames(agreement);
  const us = ours.map((key) => agreed.get(key)).find((name) => name !== undefined) ?? wallet;
  const names = new Map([...agreed, ...ours.map((key) => [key, us] as const)]);
  const byStatement = quorumWithout(us, statementPowers(view, names));
  const byAgreement = agreement && quorumWithout(us, agreementPowers(agreement));
  const isPending = view.keys.some(({ key, limit, deposit }) => names.get(key) !== us && limit > 0 && !deposit);
  return [
    byStatement === undefined
      ? 'At these shares, nobody else can remove your keys from the contracts.'
      : `Others can remove you${isPending ? ', if they deposit what they may' : ''}: ${byStatement}. That ends your deposits for good. They also decide your pay, and can burn ${percent(view.rules.penalties.verdict)} of your deposits in each period until you have withdrawn.`,
    ...(byAgreement === undefined || byAgreement === byStatement
      ? []
      : [`Others can remove you from the agreement, which ends your pay: ${byAgreement}.`]),
  ];
}
