import { ANNOTATIONS, isTrue, NODE_CONDITIONS } from '../../../api/index.ts';
import { timeText } from '../../reconcile/time-text.ts';
import type { MemberState } from '../member-state.ts';
import type { FleetWorld } from '../world.ts';
import type { Recorded, Upgrade } from './record.ts';
import { findRegression, measurementsOf, REGRESSION_GRACE_MS, type Regression } from './regression.ts';

/** Updated validators are monitored for regressions for this long, if the fleet does not say how long. */
const WATCH_MINUTES = 10;

/** Regressions that are over as soon as the pods work, without a user's decision. */
const ABOUT_PODS: ReadonlySet<Regression['reason']> = new Set(['PodsCrash', 'PodsNotReady']);

/** The validator is ready and runs what it should. */
const isReady = ({ node, up, current, isPodUpdated }: MemberState): boolean =>
  up && current && isPodUpdated && isTrue(node, NODE_CONDITIONS.Ready);

/**
 * The upgrade one step further, or as it is.
 *
 *     Canary -> Rolling -> Watching -> Done
 *       |          |          |
 *       +----------+----------+--> Paused or RolledBack, and back by the annotation resume-upgrade
 *
 * @param updated validators that have got the new revision, compared with it
 * @param size number of validators that the fleet keeps
 */
export function nextPhase(
  world: FleetWorld,
  { upgrade, revisions }: Recorded & { readonly upgrade: Upgrade },
  updated: readonly MemberState[],
  size: number,
): Upgrade {
  const { fleet, now, models } = world;
  const { canary, onRegression, paused = false } = fleet.spec.updateStrategy;
  const { phase, from, to, before } = upgrade;
  const begin = (next: Upgrade['phase'], more: Partial<Upgrade> = {}): Upgrade => ({
    phase: next,
    since: timeText(now),
    ...(from === undefined ? {} : { from }),
    to,
    before,
    ...more,
  });
  const first = canary !== undefined && from !== undefined ? 'Canary' : 'Rolling';
  if (phase === 'Done') return upgrade;
  if (fleet.metadata.annotations?.[ANNOTATIONS.resumeUpgrade] === upgrade.since) {
    // What the user has seen is accepted: from now on, only what gets worse than this counts.
    if (phase === 'RolledBack') return begin(first, { before: measurementsOf(models) });
    if (phase === 'Paused' || phase === 'Canary') return begin('Rolling', { before: measurementsOf(models) });
  }
  if (phase === 'RolledBack') return upgrade;
  if (fleet.spec.replicas === 0) {
    // No validator runs, so the time neither proves the new revision nor counts against it.
    if (phase === 'Paused') return upgrade;
    const { regression: _seen, healthySince: _since, ...waiting } = upgrade;
    return phase === 'Watching' ? begin('Rolling') : waiting;
  }
  const allReady = updated.every(isReady);
  if (phase === 'Paused') {
    const isOver = allReady && upgrade.regression !== undefined && ABOUT_PODS.has(upgrade.regression.reason);
    return isOver ? begin(updated.length > (canary?.count ?? 0) ? 'Rolling' : first) : upgrade;
  }
  const found = findRegression(
    world,
    updated.filter(({ isPodUpdated }) => isPodUpdated),
    before,
  );
  const { regression: earlier, healthySince, ...rest } = upgrade;
  const since = found?.reason === earlier?.reason ? earlier?.since : undefined;
  const regression = found === undefined ? undefined : { ...found, since: since ?? timeText(now) };
  if (regression !== undefined && now - Date.parse(regression.since) >= REGRESSION_GRACE_MS[regression.reason]) {
    const canReturn = onRegression === 'Rollback' && revisions.some(({ number }) => number === from);
    return begin(canReturn ? 'RolledBack' : 'Paused', { regression });
  }
  const same: Upgrade = { ...rest, ...(regression === undefined ? {} : { regression }) };
  const hasLasted = (time: string, minutes: number): boolean =>
    regression === undefined && now - Date.parse(time) >= minutes * 60_000;
  if (phase === 'Canary') {
    if (canary === undefined) return begin('Rolling');
    if (!allReady || updated.length < Math.min(canary.count, size)) return same;
    const healthy = healthySince ?? timeText(now);
    return !paused && hasLasted(healthy, canary.minutes) ? begin('Rolling') : { ...same, healthySince: healthy };
  }
  if (phase === 'Rolling') return allReady && updated.length >= size ? begin('Watching') : same;
  return hasLasted(upgrade.since, canary?.minutes ?? WATCH_MINUTES) ? begin('Done') : same;
}
