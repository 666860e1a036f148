import type { KubeConfig } from '@kubernetes/client-node';
import type { Random } from '../../src/lib/base/index.ts';
import type { OperatorOptions } from '../../src/operator/index.ts';
import type { Access } from '../apiserver/control-plane.ts';
import { connect } from '../apiserver/harness.ts';
import { type Stage, setStage } from '../apiserver/operator/stage.ts';
import { limit } from '../time-limits.ts';
import { JumpingClock } from './clock.ts';
import { changedKeys, inventory, keysMadeTwice, keysOf, missed } from './compare-results.ts';
import type { Begin } from './faults.ts';
import { FaultProxy, type Passed } from './proxy.ts';
import { type Chapter, scenario, settled } from './scenario.ts';

export interface PlayInit {
  readonly access: Access;
  readonly random: Random;
  /** Duration of long faults. ms */
  readonly awayMs: number;
  /** Time limit of each step. ms */
  readonly chapterMs: number;
  readonly times: NonNullable<OperatorOptions['times']>;
  /** Default: the whole {@link scenario}. */
  readonly chapters?: readonly Chapter[];
  readonly onStep?: (what: string) => void;
}

/** The result of a run. */
export interface Played {
  /** See {@link inventory}. That of a run without faults is the expected result. */
  readonly inventory: readonly string[];
  /** Problems that did not resolve by themselves. */
  readonly problems: readonly string[];
  readonly log: readonly Passed[];
}

/** Timeouts that are short enough to detect a half-open watch within seconds. */
export const SHORT: NonNullable<OperatorOptions['times']> = {
  watchTimeoutSeconds: 5,
  watchIdleMs: 7_000,
  stuckMs: 10_000,
  graceMs: 2_000,
};

/** The operator has finished if it writes nothing for this time. ms */
const REST_MS = 1_500;
const RECOVERY_MS = 40_000;

/** A test namespace whose operator uses a faulty proxy and an adjustable clock. */
export async function disturbedStage(
  access: Access,
  change: Partial<OperatorOptions>,
): Promise<{ readonly stage: Stage; readonly proxy: FaultProxy; readonly clock: JumpingClock }> {
  const proxy = await FaultProxy.start(access);
  const clock = new JumpingClock();
  const through = (account: KubeConfig): KubeConfig => proxy.config(account);
  try {
    return { stage: await setStage({ clock, ...change }, connect(access), through), proxy, clock };
  } catch (error) {
    await proxy.stop();
    throw error;
  }
}

/** Runs the user actions during the faults, and checks the result after the faults have ended. */
export async function play(faults: readonly Begin[], init: PlayInit): Promise<Played> {
  const { access, random, awayMs, chapterMs, times, chapters = scenario, onStep = () => undefined } = init;
  const { stage, proxy, clock } = await disturbedStage(access, { times, leaderElect: true });
  const problems: string[] = [];
  try {
    let keys: ReadonlyMap<string, string> = new Map();
    const look = async (): Promise<void> => {
      const now = await keysOf(stage);
      problems.push(...changedKeys(keys, now));
      keys = now;
    };
    const ends = faults.map((begin) => begin({ stage, proxy, clock, random, awayMs }));
    try {
      for (const { what, replicas, act } of chapters) {
        onStep(what);
        await stage.until(what, () => done(act(stage)), chapterMs);
        await settled(stage, replicas, chapterMs);
        await look();
      }
    } finally {
      for (const end of ends) await end();
      proxy.clear();
    }
    onStep('the faults are over');
    const writes = (): number =>
      proxy.log.findLast(({ verb, resource }) => verb === 'write' && resource !== 'leases')?.at ?? 0;
    await stage.until('nothing is written any more', async () => performance.now() - writes() > REST_MS, RECOVERY_MS);
    await stage.until('it is ready', async () => stage.operator.readyz().ok, RECOVERY_MS);
    problems.push(...(await untilNone(() => missed(stage, stage.operator))), ...(await keysMadeTwice(stage)));
    await look();
    return { inventory: await inventory(stage), problems, log: proxy.log };
  } catch (error) {
    const { problems: why } = stage.operator.readyz();
    problems.push(`${(error as Error).message}${why.length === 0 ? '' : ` (not ready: ${why.join('; ')})`}`);
    return { inventory: await inventory(stage), problems, log: proxy.log };
  } finally {
    await stage.end();
    await proxy.stop();
  }
}

/** Returns false if the API server is unreachable, so that the user action is retried. */
const done = (act: Promise<void>): Promise<boolean> =>
  act.then(
    () => true,
    () => false,
  );

/** Waits until there are no differences. Returns those that remain. */
export async function untilNone(differences: () => Promise<readonly string[]>): Promise<readonly string[]> {
  const isOver = limit(RECOVERY_MS);
  for (;;) {
    const found = await differences();
    if (found.length === 0 || isOver()) return found;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}
