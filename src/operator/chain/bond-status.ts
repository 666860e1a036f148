import { type ChainStatus, NETWORK_CONDITIONS, REASONS } from '../../api/index.ts';
import type { Address, ChainView } from '../../market/chain/index.ts';
import type { Network } from '../kinds.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import { timeText } from '../reconcile/time-text.ts';
import { type Loss, lossText, openHoldings } from './bonds.ts';
import type { Followed } from './follower.ts';
import type { ChainUse } from './use.ts';

const { BondsSafe } = NETWORK_CONDITIONS;
/** A loss is shown for a day after the operator saw it. */
const RECENT_MS = 86_400_000;
/** The finalized block may always be this old, and otherwise half a period. */
const MIN_LAG_SECONDS = 60;

/** What the status of bonds depends on. */
export interface BondWorld {
  readonly network: Network;
  readonly use: Pick<ChainUse, 'live' | 'refusal'>;
  readonly followed: Followed | undefined;
  /** Our keys that have a deposit. */
  readonly ours: ReadonlySet<Address>;
  /** Unix ms. */
  readonly now: number;
}

const recentLosses = ({ followed, now }: BondWorld): readonly Loss[] =>
  followed?.bonds?.losses.filter(({ seenAt }) => now - seenAt < RECENT_MS) ?? [];

/** `status.chain.bonds`. */
export function bondStatus(view: ChainView, world: BondWorld): NonNullable<ChainStatus['bonds']> {
  const holdings = openHoldings(view, world.ours);
  const openChallenges = holdings.reduce((sum, it) => sum + it.openChallenges, 0);
  return { holdings: holdings.length, openChallenges, recentlyLost: recentLosses(world).length };
}

/** Why no challenge could be seen or answered now. */
function obstacleOf({ use, followed, now }: BondWorld): string | undefined {
  const problem = use.refusal ?? followed?.problem ?? followed?.sendProblem;
  if (problem !== undefined || use.live === undefined) return problem?.message;
  const { block, periodSeconds } = use.live.view;
  if (now / 1000 - block.time <= Math.max(MIN_LAG_SECONDS, periodSeconds / 2)) return undefined;
  return `The last finalized block is from ${timeText(block.time * 1000)}. Use another endpoint, unless the chain has stopped.`;
}

function challengeCondition(view: ChainView, ours: ReadonlySet<Address>): DesiredCondition | undefined {
  const holdings = openHoldings(view, ours);
  const [next] = holdings
    .flatMap(({ job, found }) => found.map((challenge) => ({ ...challenge, job })))
    .sort((a, b) => a.deadline - b.deadline);
  if (next !== undefined && next.deadline - view.block.time < view.periodSeconds / 2)
    return falseCondition(
      BondsSafe,
      REASONS.ChallengeUnanswered,
      `Key ${next.key} has not sent piece ${next.index} of job ${next.job}, and its bond can be taken from ${timeText(next.deadline * 1000)}. Check that a validator with the result is running.`,
    );
  const lacking = holdings.find(({ found, openChallenges }) => found.length < openChallenges);
  if (lacking === undefined) return undefined;
  return falseCondition(
    BondsSafe,
    REASONS.ChallengeNotFound,
    `Key ${lacking.key} has a challenge for job ${lacking.job} that the operator is still searching for. If this lasts, use an endpoint with higher limits.`,
  );
}

/** What can still be prevented comes before what is lost. */
export function bondsCondition(world: BondWorld): DesiredCondition {
  const { network, use, ours } = world;
  const view = use.live?.view;
  const holdings = view === undefined ? (network.status?.chain?.bonds?.holdings ?? 0) : openHoldings(view, ours).length;
  const obstacle = holdings > 0 ? obstacleOf(world) : undefined;
  if (obstacle !== undefined) {
    const message = `Our keys keep results, and lose their bonds if a challenge waits for a period. ${obstacle}`;
    return falseCondition(BondsSafe, REASONS.CannotAnswer, message);
  }
  if (view === undefined) return unchangedCondition(network, BondsSafe, 'The chain has not been read yet.');
  const loss = recentLosses(world).at(-1);
  return (
    challengeCondition(view, ours) ??
    (loss === undefined
      ? trueCondition(BondsSafe, REASONS.Reconciled, 'No challenge is overdue, and no bond was lost within a day.')
      : falseCondition(BondsSafe, REASONS.BondLost, lossText(loss)))
  );
}
