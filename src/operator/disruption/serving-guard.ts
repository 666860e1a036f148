/** Keeps a rollout from stopping the last validator that serves a Model. Pure. See ADR 75. */

import { findCondition, modelUid, NODE_CONDITIONS, REASONS, selectable, serves } from '../../api/index.ts';
import type { Model } from '../kinds.ts';
import { CORDONED_BY_FLEET } from '../labels.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { isPodReady } from '../objects/pod.ts';
import { isConvicted } from '../objects/stake.ts';
import { mustStop } from '../objects/stopped.ts';
import { startOf } from '../queue/queued-pod.ts';
import { timeText } from '../reconcile/time-text.ts';
import { freshModelReport } from '../reports/received-report.ts';
import type { DisruptionWorld, NetworkMember } from './world.ts';

/** A new pod gets this time to load a Model. A Model that it cannot load must not block a rollout for ever. */
export const LOADING_MS = 15 * 60_000;

export type ServingWorld = Pick<DisruptionWorld, 'models' | 'networkMembers' | 'received' | 'now'>;

/**
 * Why a validator must not stop now; undefined if it may.
 * @param stopping validators that the same plan stops
 */
export function servingBlocker(
  world: ServingWorld,
  name: string,
  stopping: ReadonlySet<string> = new Set(),
): string | undefined {
  const { models, now } = world;
  const served = models.filter((model) => servedAt(world, name, model) > 0);
  if (served.length === 0) return undefined;
  const staying = world
    .networkMembers()
    .filter((member) => member.node.metadata.name !== name && stays(member))
    .map((member) => (stopping.has(member.node.metadata.name) ? { ...member, isReplaced: true } : member));
  for (const model of served) {
    const others = staying.filter(({ node }) => serves(selectable(node), effectiveSpec(model)));
    if (others.some((member) => isServing(world, member, model))) continue;
    const only = `only ${name} serves Model ${model.metadata.name}`;
    if (others.some(({ pod, isReplaced }) => isReplaced && isPodReady(pod))) return only;
    // Wrong settings of vLLM crash no pod, so nothing else would stop their rollout.
    if (others.some(({ node }) => lacksEngine(world, node.metadata.name, model)))
      return `${only}; others report EngineUnavailable`;
    const deadline = Math.max(...others.map(startedAt)) + LOADING_MS;
    if (now < deadline) return `${only}; others have until ${timeText(deadline)} to load it`;
  }
  return undefined;
}

const stays = ({ node }: NetworkMember): boolean =>
  node.metadata.deletionTimestamp === undefined &&
  !node.metadata.annotations?.[CORDONED_BY_FLEET] &&
  !mustStop(node) &&
  !isConvicted(node);

/** The time of the validator's report if that says that it serves the Model, or else 0. */
function servedAt({ received, now }: ServingWorld, name: string, model: Model): number {
  const last = received(name);
  return last !== undefined && freshModelReport(last, modelUid(model), now)?.serves !== undefined ? last.report.at : 0;
}

function lacksEngine({ received, now }: ServingWorld, name: string, model: Model): boolean {
  return freshModelReport(received(name), modelUid(model), now)?.problem?.reason === REASONS.EngineUnavailable;
}

/** The last report may be that of the pod before. Times of pods are rounded down to seconds. */
export const isServing = (world: ServingWorld, member: NetworkMember, model: Model): boolean =>
  isPodReady(member.pod) &&
  !member.isReplaced &&
  servedAt(world, member.node.metadata.name, model) > startedAt(member) + 1000;

/** When its pod has started, or since when it waits for a new one. */
const startedAt = ({ node, pod }: NetworkMember): number =>
  (pod === undefined || pod.metadata.deletionTimestamp !== undefined ? undefined : startOf(pod)) ??
  Date.parse(
    pod?.metadata.deletionTimestamp ??
      pod?.metadata.creationTimestamp ??
      findCondition(node, NODE_CONDITIONS.PodReady)?.lastTransitionTime ??
      node.metadata.creationTimestamp,
  );
