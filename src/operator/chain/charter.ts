import { deepEqual } from '../../lib/base/index.ts';
import type { ChainView } from '../../market/chain/index.ts';
import {
  type ChainCharter,
  type CharterJob,
  type CharterKey,
  type CharterSnapshot,
  MAX_CHARTER_KEYS,
  MAX_WORKER_CONTRACTS,
  type Member,
} from '../../network/membership/index.ts';
import type { Terms } from '../agreements/terms.ts';
import type { ValidatorNode } from '../kinds.ts';
import type { CharterPart } from '../network/part.ts';
import { admittedKeys, keyAddress } from './keys.ts';
import type { ChainUse } from './use.ts';

/** Weights in all snapshots together. More would not fit into a charter beside the members and models. */
const MAX_SNAPSHOT_WEIGHTS = 3000;

/** What `Charter.chain` depends on. */
export interface ChainCharterWorld {
  readonly use: ChainUse;
  readonly terms: Terms | undefined;
  /** All ValidatorNodes of the network, also those that are stopped or being deleted. */
  readonly nodes: readonly ValidatorNode[];
  /** Undefined: those of the recorded charter stay. */
  readonly work?: readonly CharterJob[] | undefined;
  readonly starts?: Pick<ChainCharter, 'stuck' | 'interrupted'> | undefined;
}

/** Adds the facts of the chain to a charter. With one owner, deposits also give the weights. */
export function chainPart(world: ChainCharterWorld): CharterPart {
  const chain = chainCharterOf(world);
  if (chain === undefined) return {};
  return {
    validators: (all) => (world.terms === undefined ? withDeposits(all, chain, world.use.isAbandoned) : all),
    content: (content) => ({ ...content, chain }),
    shownByNodes: [chain.network, chain.stakes, chain.withdrawal],
  };
}

/** `Charter.chain`. A new block alone does not change it. */
export function chainCharterOf(world: ChainCharterWorld): ChainCharter | undefined {
  const { live, recorded, policy, accused = recorded?.accused ?? [] } = world.use;
  const facts = live === undefined ? recorded : factsOf(live);
  if (facts === undefined || policy === undefined) return recorded;
  const { withdrawal: _, accused: _before, stuck: _stuck, interrupted: _interrupted, ...rest } = facts;
  const { stuck = [], interrupted = [] } = world.starts ?? recorded ?? {};
  const workerContracts = (recorded?.workerContracts ?? [])
    .filter((contract) => contract !== policy.workerContract)
    .concat(policy.workerContract ?? [])
    .slice(-MAX_WORKER_CONTRACTS);
  const next: ChainCharter = {
    ...rest,
    ...(policy.withdrawal && { withdrawal: policy.withdrawal }),
    ...(workerContracts.length > 0 && { workerContracts }),
    ...(accused.length > 0 && { accused }),
    ...(stuck.length > 0 && { stuck }),
    ...(interrupted.length > 0 && { interrupted }),
    keys: withWanted(facts.keys, world),
    work: world.work ?? recorded?.work ?? [],
    hosts: policy.accepts?.hosts ?? [],
    ...(policy.accepts && { maxWeights: policy.accepts.maxWeights }),
  };
  return deepEqual({ ...next, block: 0 }, { ...recorded, block: 0 }) ? recorded : next;
}

function factsOf({ deployment, view }: NonNullable<ChainUse['live']>): ChainCharter {
  const { network, genesis, periodSeconds, nextPeriod } = view;
  return {
    ...{ chainId: deployment.chainId, stakes: deployment.contracts.stakes, jobs: deployment.contracts.jobs },
    ...{ network, genesis, periodSeconds, nextPeriod, block: view.block.number, isOpen: view.openedAt > 0 },
    keys: view.keys.map(({ key, limit, deposit }) => ({
      ...{ key, limit, wanted: limit },
      ...(deposit && { state: deposit.state, weight: deposit.weight }),
      ...(deposit?.isJudged && { isJudged: true }),
    })),
    snapshots: newestSnapshots(view),
    work: [],
    hosts: [],
  };
}

/**
 * At least those of the current and the last period. One with too many keys is left out, since a part of it would give a wrong quorum. Its
 * period then gets no statement.
 */
function newestSnapshots(view: ChainView): readonly CharterSnapshot[] {
  const snapshots = view.snapshots.filter(({ weights }) => weights.length <= MAX_CHARTER_KEYS);
  const largest = Math.max(1, ...snapshots.map(({ weights }) => weights.length));
  return snapshots.slice(-Math.max(2, Math.floor(MAX_SNAPSHOT_WEIGHTS / largest)));
}

/**
 * Removing a key ends its only deposit. So with one owner, it is removed only after no validator has had it for a whole period, and not while
 * the key of a validator is unknown, as after a restore from a backup. In a joint network, the agreement decides.
 */
function withWanted(keys: readonly CharterKey[], { use, terms, nodes }: ChainCharterWorld): readonly CharterKey[] {
  const admitted = admittedKeys(nodes, terms);
  const before = new Map(use.recorded?.keys.map((one) => [one.key, one]));
  const areAllKnown = nodes.length > 0 && nodes.every(({ status }) => status?.stake?.publicKey !== undefined);
  const period = use.live?.view.period;
  const all = keys
    .map(({ missingIn: _, ...one }): CharterKey => {
      const wanted = admitted.get(one.key);
      if (wanted !== undefined || terms !== undefined || one.limit === 0) return { ...one, wanted: wanted ?? 0 };
      const last = before.get(one.key);
      const missingIn = last?.missingIn ?? period;
      if (missingIn === undefined) return { ...one, wanted: one.limit };
      const isGone = areAllKnown && (period === undefined ? last?.wanted === 0 : period >= missingIn + 2);
      return { ...one, wanted: isGone ? 0 : one.limit, missingIn };
    })
    .filter(({ limit, wanted, state = 'Withdrawn' }) => limit > 0 || wanted > 0 || state !== 'Withdrawn');
  // If not all fit, those of members come first, or they would lose their votes.
  const byNeed = all.toSorted((a, b) => Number(admitted.has(b.key)) - Number(admitted.has(a.key)));
  const fitting = new Set(byNeed.slice(0, MAX_CHARTER_KEYS));
  return all.filter((one) => fitting.has(one));
}

/**
 * Gives the validators of one owner the weights of their deposits. `stake.amount` counts until the deployment is open, and again if none of
 * them has an active deposit or the Network is gone, so that voting goes on. A slashed key never counts.
 */
export function withDeposits(members: readonly Member[], chain: ChainCharter, isAbandoned = false): readonly Member[] {
  const keys = new Map(chain.keys.map((one) => [one.key, one]));
  const keyOf = ({ role, stakeKey }: Member) => (role === 'validator' ? keys.get(keyAddress(stakeKey)) : undefined);
  const doCount = chain.isOpen && !isAbandoned && members.some((member) => (keyOf(member)?.weight ?? 0) > 0);
  return members.map((member) => {
    const key = keyOf(member);
    return doCount || key?.state === 'Slashed' ? { ...member, weight: key?.weight ?? 0 } : member;
  });
}
