import { type ChainStatus, type JobStatus, NETWORK_CONDITIONS, REASONS } from '../../api/index.ts';
import { type ChainView, formatAmount, STATEMENT_PERIODS } from '../../market/chain/index.ts';
import { periodAt } from '../../market/settlement/index.ts';
import { printable } from '../../network/joint/index.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import { timeText } from '../reconcile/time-text.ts';
import { type BondWorld, bondStatus, bondsCondition } from './bond-status.ts';
import { earnedBy } from './earnings.ts';
import type { Problem } from './problem.ts';
import type { ChainUse } from './use.ts';

const { ChainConnected, GasAvailable, StatementsSettled } = NETWORK_CONDITIONS;

const ETHER_DECIMALS = 18;
/** A balance below 0.002 ether is low. */
const LOW_GAS = 2n * 10n ** 15n;
/** A statement is overdue when this many whole periods have passed after its own. */
const OVERDUE_PERIODS = 2;
/** The finalized block may always be this old, and otherwise one period. */
const MIN_LAG_SECONDS = 120;
const NOT_READ = 'The chain has not been read yet.';

/** What the status of a Network's chain depends on. */
export interface ChainWorld extends BondWorld {
  readonly use: ChainUse;
  /** False if the agreement names another deployment than the spec, or none. */
  readonly isFollowed?: boolean;
  readonly jobs: readonly JobStatus[];
  /** The version that our validators report. */
  readonly payRules?: number | undefined;
  /** Why a statement is expected. An idle network makes none. */
  readonly awaited: {
    /** For each job in training, since when. Unix ms. */
    readonly trainingSince: readonly number[];
    /** The periods of the statements that our validators have. */
    readonly certified: readonly number[];
  };
}

export interface ChainFindings {
  readonly status: ChainStatus | undefined;
  /** The first is ChainConnected. Empty if neither spec nor agreement names a chain. */
  readonly conditions: readonly DesiredCondition[];
}

/** `status.chain` and its conditions. The last figures stay while the chain cannot be read. @param leaving see whyNotLeft */
export function chainFindings(world: ChainWorld, leaving?: Problem): ChainFindings {
  const { network, use } = world;
  if (network.spec.chain === undefined) {
    const { refusal } = use;
    return {
      status: undefined,
      conditions: refusal ? [falseCondition(ChainConnected, refusal.reason, refusal.message)] : [],
    };
  }
  const last = network.status?.chain;
  const kept = last?.network === use.recorded?.network ? last : undefined;
  const payRules = world.payRules ?? (last?.network === use.live?.view.network ? last?.payRules : undefined);
  return {
    status: use.live === undefined ? kept : statusOf(use.live.view, { ...world, payRules }),
    conditions: [
      whileLeaving(connectedCondition(world), leaving),
      gasCondition(world),
      settledCondition(world),
      bondsCondition(world),
    ],
  };
}

function statusOf(view: ChainView, world: ChainWorld): ChainStatus {
  const { network, followed, ours, jobs, payRules } = world;
  const { block, period, nextPeriod, token, rules } = view;
  const { gas, sendProblem, earnings, pending = 0 } = followed ?? {};
  const gasAccount =
    gas === undefined
      ? sendProblem === undefined && network.status?.chain?.gasAccount
      : { address: gas.address, balance: formatAmount(gas.balance, ETHER_DECIMALS) };
  const deposited = view.keys.reduce(
    (sum, { key, deposit }) => sum + (deposit && ours.has(key) ? deposit.amount : 0n),
    0n,
  );
  return {
    ...{ network: view.network, block: block.number, period },
    ...(nextPeriod > 0 && { settledPeriod: nextPeriod - 1 }),
    ...(payRules !== undefined && { payRules }),
    token: { symbol: printable(token.symbol).slice(0, 32), decimals: token.decimals },
    ...(gasAccount && { gasAccount }),
    pendingTransactions: pending,
    deposited: formatAmount(deposited, token.decimals),
    earned: formatAmount(earnings === undefined ? 0n : earnedBy(earnings), token.decimals),
    ...(rules.release && {
      release: {
        version: printable(rules.release.version).slice(0, 128),
        digest: `sha256:${rules.release.digest.slice(2)}`,
      },
    }),
    bonds: bondStatus(view, world),
    jobs: [...jobs],
  };
}

function connectedCondition({ network, use, followed, now }: ChainWorld): DesiredCondition {
  const problem = use.refusal ?? followed?.unsupported ?? followed?.problem;
  if (problem !== undefined) return falseCondition(ChainConnected, problem.reason, problem.message);
  if (use.live === undefined) {
    // What was true before a restart stays, but says nothing about a new deployment.
    return use.policy === undefined || use.recorded === undefined
      ? unknownCondition(ChainConnected, REASONS.Pending, NOT_READ)
      : unchangedCondition(network, ChainConnected, NOT_READ);
  }
  const { view, deployment } = use.live;
  if (now / 1000 - view.block.time <= Math.max(MIN_LAG_SECONDS, view.periodSeconds))
    return trueCondition(ChainConnected, REASONS.Reconciled, `The operator follows chain ${deployment.chainId}.`);
  return falseCondition(
    ChainConnected,
    REASONS.ChainBehind,
    `The last finalized block is from ${timeText(view.block.time * 1000)}. Check whether the chain finalizes blocks, or use another endpoint.`,
  );
}

function whileLeaving(connected: DesiredCondition, leaving: Problem | undefined): DesiredCondition {
  if (leaving === undefined) return connected;
  const isFailing = connected.status === 'False' && connected.reason !== leaving.reason;
  return falseCondition(
    ChainConnected,
    leaving.reason,
    `${isFailing ? `${connected.message} ` : ''}${leaving.message}`,
  );
}

function gasCondition({ network, followed }: ChainWorld): DesiredCondition {
  const { gas, sendProblem, problem } = followed ?? {};
  if (sendProblem !== undefined && problem === undefined)
    return falseCondition(GasAvailable, sendProblem.reason, sendProblem.message);
  if (gas === undefined || problem !== undefined) return unchangedCondition(network, GasAvailable, NOT_READ);
  if (gas.balance >= LOW_GAS)
    return trueCondition(GasAvailable, REASONS.Reconciled, `Account ${gas.address} can pay for transactions.`);
  const low = formatAmount(LOW_GAS, ETHER_DECIMALS);
  return falseCondition(
    GasAvailable,
    REASONS.GasLow,
    `Account ${gas.address} has less than ${low} ether. Send it some.`,
  );
}

function settledCondition({ network, use, awaited }: ChainWorld): DesiredCondition {
  if (use.live === undefined) return unchangedCondition(network, StatementsSettled, NOT_READ);
  const { view } = use.live;
  const { openedAt, period, nextPeriod } = view;
  if (openedAt === 0) {
    const message = 'Founders with more than two thirds of the limits must deposit first: murmur stake deposit.';
    return falseCondition(StatementsSettled, REASONS.WaitingForDeposits, message);
  }
  const first = Math.max(nextPeriod, periodAt(view, openedAt * 1000) + 1);
  const due = Math.min(
    ...awaited.trainingSince.map((since) => Math.max(first, periodAt(view, since) + 1)),
    ...awaited.certified.filter((one) => one >= first && period <= one + STATEMENT_PERIODS),
  );
  if (period <= due + OVERDUE_PERIODS)
    return trueCondition(StatementsSettled, REASONS.Reconciled, 'No statement is overdue.');
  return falseCondition(
    StatementsSettled,
    REASONS.StatementsOverdue,
    `The chain has no statement from period ${due} on. Check that validators with more than two thirds of the deposits are running, and see condition GasAvailable.`,
  );
}
