import { isTrue, NODE_CONDITIONS } from '../../api/index.ts';
import type { Stores } from '../../lib/kube/index.ts';
import { NEUTRAL } from '../../network/trust/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { dueAt, isAway, STARTING_MS } from '../objects/rest.ts';
import { mustStop, waitsForModel } from '../objects/stopped.ts';
import { isFresh, type ReceivedReport } from '../reports/received-report.ts';
import type { ValidatorReports } from '../reports/validator-reports.ts';
import { lookup } from '../watch/watched.ts';

/** The copies of a validator that has been silent for this long count as lost, and are repaired. */
export const LOST_MS = 120_000;
/** With a storage reputation below this, a validator has failed storage challenges, and its copies do not count. */
const MIN_TRUSTED_STORAGE = 0.25;
/** Storage reputation from which a validator can be given shards. A new one has 0.5. */
const MIN_ELIGIBLE_STORAGE = 0.4;

/** Whether the operator receives reports from a network. */
export interface Reception {
  /** Unix ms since when it listens; undefined if that is too short to call a validator silent. */
  readonly since: number | undefined;
  /** No validator reports at all, which is probably a problem of the operator and not of the validators. */
  readonly isAllSilent: boolean;
}

/** Whether a validator can hold shards, and if not, why. */
export interface Eligibility {
  readonly is: 'fit' | 'unready' | 'leaving' | 'lost' | 'corrupt';
  /** Its last report is recent. */
  readonly fresh: boolean;
  /** Its reports about chunks are trusted. */
  readonly trusted: boolean;
  /** It can be given shards that it does not hold yet. */
  readonly isOpen: boolean;
  /** 0..1: how others rate it, or last did. */
  readonly reputation: number;
  /** Unix ms at which it counts as lost if it stays silent; undefined if silence does not count. */
  readonly lostAt: number | undefined;
}

/** Whether a validator can hold shards now. @param now unix ms */
export function eligibilityOf(
  node: ValidatorNode,
  received: ReceivedReport | undefined,
  reception: Reception,
  now: number,
): Eligibility {
  const recorded = node.status?.reputation;
  // Shortly after the operator has started, a single dishonest validator could determine the median. So the recorded reputation
  // counts then. New ratings can make a copy doubtful, but do not remove it.
  const known = reception.since === undefined ? undefined : received?.reputation;
  const storage = known?.storage ?? Number(recorded?.storage ?? NEUTRAL);
  const lostAt = lossOf(node, received, reception);
  const eligibility = {
    fresh: isFresh(received, now),
    trusted: Math.min(storage, received?.reputation?.storage ?? storage) >= MIN_TRUSTED_STORAGE,
    isOpen: storage >= MIN_ELIGIBLE_STORAGE,
    reputation: known?.score ?? Number(recorded?.score ?? NEUTRAL),
    lostAt,
  };
  if (node.metadata.deletionTimestamp !== undefined || node.spec.cordon || mustStop(node))
    return { ...eligibility, is: 'leaving' };
  if (node.status?.peerId === undefined || !isTrue(node, NODE_CONDITIONS.KeysReady) || waitsForModel(node)) {
    return { ...eligibility, is: 'unready' };
  }
  if (lostAt !== undefined && now >= lostAt) return { ...eligibility, is: 'lost' };
  return { ...eligibility, is: storage < MIN_TRUSTED_STORAGE ? 'corrupt' : 'fit' };
}

/** A validator that has not reported yet counts as silent since the operator began to listen. A new or woken one gets time to start. */
function lossOf(
  node: ValidatorNode,
  received: ReceivedReport | undefined,
  { since, isAllSilent }: Reception,
): number | undefined {
  if (since === undefined || isAllSilent) return undefined;
  if (received !== undefined) return received.at + LOST_MS;
  if (isAway(node)) return Number.isFinite(dueAt(node)) ? Math.max(since + LOST_MS, dueAt(node)) : undefined;
  const created = Date.parse(node.metadata.creationTimestamp ?? '');
  return Math.max(since + LOST_MS, Number.isNaN(created) ? 0 : created + STARTING_MS);
}

/** What is needed besides the caches to know which validators are silent. */
export interface CandidateDependencies {
  readonly reports: ValidatorReports;
  /** Unix ms. */
  readonly now: () => number;
}

/** Whether the operator receives reports from the network of these validators. */
export function receptionOf(deps: CandidateDependencies, overlay: string, nodes: readonly ValidatorNode[]): Reception {
  const since = deps.reports.isListening(overlay) ? deps.reports.listeningSince(overlay) : undefined;
  const now = deps.now();
  const isAllSilent = !nodes.some(({ metadata }) => isFresh(deps.reports.received(overlay, metadata.name), now));
  return { since, isAllSilent };
}

/** Names of the validators of a network that can hold shards. */
export function candidatesOf(
  stores: Stores,
  deps: CandidateDependencies,
  namespace: string,
  network: string,
): readonly string[] {
  const overlay = `${namespace}/${network}`;
  const nodes = lookup.nodesOf(stores, namespace, network);
  const reception = receptionOf(deps, overlay, nodes);
  const now = deps.now();
  return nodes
    .filter(
      (node) => eligibilityOf(node, deps.reports.received(overlay, node.metadata.name), reception, now).is === 'fit',
    )
    .map(({ metadata }) => metadata.name);
}
