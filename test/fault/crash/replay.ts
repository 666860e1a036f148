import { setTimeout as sleep } from 'node:timers/promises';
import type { Access } from '../../apiserver/control-plane.ts';
import { limit } from '../../time-limits.ts';
import type { History } from './history.ts';
import { breaches } from './invariants.ts';
import type { Milestones } from './milestones.ts';
import type { Step } from './scenario.ts';
import { Scene } from './scene.ts';
import { differences, type Snapshot, snapshotOf } from './snapshot.ts';
import { WriteProxy } from './write-proxy.ts';

/** The result of one run of all steps. */
export interface Replay {
  /** The write after which the operator was killed, as `POST /api/v1/...`. Undefined if there were fewer writes. */
  readonly killedAfter: string | undefined;
  /** The step in which it was killed. */
  readonly killedIn: string | undefined;
  /** Writes of the first operator. */
  readonly writes: number;
  /** The state of the cluster after each step. */
  readonly after: readonly Snapshot[];
  /** The problems that were found. */
  readonly problems: readonly string[];
  readonly seconds: number;
}

export interface ReplayOptions {
  readonly access: Access;
  readonly history: History;
  readonly scenario: readonly Step[];
  /** Kill the operator after this write, counted from 1. Default: never. */
  readonly killAfter?: number;
  /** Expected states, recorded by the run without a kill and compared by the others. */
  readonly milestones: Milestones;
}

/** Time limit of a step. Deletions wait up to 120 s for chunks. ms */
const STEP_MS = 180_000;
const LOOK_MS = 250;
/**
 * Without an expected state, a step is complete if nothing changes for this time, which is longer than all intervals of
 * the operator. ms
 */
const STILL_MS = 3_000;

/** Runs the steps with one operator, kills it, and continues with another one. */
export async function replay({ access, history, scenario, killAfter, milestones }: ReplayOptions): Promise<Replay> {
  const began = performance.now();
  const scene = await Scene.set(access, history);
  const after: Snapshot[] = [];
  const problems: string[] = [];
  let step = 0;
  let killedIn: string | undefined;
  let heir: Promise<unknown> | undefined;
  const proxy = await WriteProxy.open(access, {
    last: killAfter,
    onLast: () => {
      killedIn = scenario[step]?.name;
      const { operator } = scene;
      operator?.kill('SIGKILL');
      heir = operator?.exited.then(() => scene.begin());
    },
  });
  try {
    await scene.begin(proxy.url);
    for (; step < scenario.length && problems.length === 0; step++) {
      const now = scenario[step] as Step;
      await now.act(scene);
      const expected = killAfter === undefined ? undefined : await milestones.at(step);
      const { snapshot, problem } = await settled(scene, now, expected);
      if (problem !== undefined) problems.push(...problem.map((one) => `after "${now.name}": ${one}`));
      after.push(snapshot);
      if (killAfter === undefined && problem === undefined) milestones.reach(step, snapshot);
    }
    await heir;
    problems.push(...breaches(history.of(scene.namespace)), ...scene.validators.volumes.breaches);
    if (history.broken !== undefined) problems.push(history.broken);
  } catch (error) {
    problems.push(`the replay failed: ${error instanceof Error ? error.stack : error}`);
  } finally {
    if (killAfter === undefined) milestones.end();
    await proxy.close();
    await heir?.catch(() => undefined);
    await scene.end();
  }
  return {
    killedAfter: killedIn === undefined ? undefined : proxy.done.at(-1),
    killedIn,
    writes: proxy.done.length,
    after,
    problems,
    seconds: (performance.now() - began) / 1000,
  };
}

/** Waits until the step is complete and the state is as expected, or does not change any more. */
async function settled(
  scene: Scene,
  step: Step,
  expected: Snapshot | undefined,
): Promise<{ readonly snapshot: Snapshot; readonly problem?: readonly string[] }> {
  const isOver = limit(STEP_MS);
  let last: Snapshot = new Map();
  // Check twice in a row, to ignore intermediate states. On a busy machine, they last longer.
  const stillMs = expected === undefined ? STILL_MS : LOOK_MS;
  let isStill = limit(stillMs);
  for (;;) {
    const missing = scene.failure ?? (await step.missing(scene));
    const isLate = isOver() || scene.failure !== undefined;
    if (missing === undefined || isLate) {
      const snapshot = await snapshotOf(scene.client, scene.namespace, scene.system);
      const different = differences(expected ?? last, snapshot);
      if (missing !== undefined || different.length > 0) isStill = limit(stillMs);
      if (isStill()) return { snapshot };
      if (isLate) return { snapshot, problem: missing === undefined ? different : [missing, ...different] };
      last = snapshot;
    } else {
      isStill = limit(stillMs);
    }
    await sleep(LOOK_MS);
  }
}
