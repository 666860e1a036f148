import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Columns, median } from '../figures.ts';
import { Fleet } from '../learning/processes/fleet.ts';
import type { Folders } from '../learning/processes/folders.ts';
import { cpuOf, spent } from './cpu.ts';
import { modelOf } from './models.ts';
import { CHEATS, type CheatName, type Role } from './roles.ts';
import { creditIn, type View, viewsOf } from './views.ts';

const POLL_MS = 1000;
/** A run is extended by at most this, until each cheat is noticed and each honest validator has credit. */
const OVERTIME_MS = 60_000;

/** How one validator has fared. */
export interface Outcome {
  readonly role: CheatName | 'honest';
  /** Until an honest validator had a failed audit of it, or evidence against it. */
  readonly noticedSeconds: number | undefined;
  readonly evidence: string | undefined;
  readonly claimed: number;
  readonly credited: number;
  /** Credited steps for each CPU second of the process, relative to the median of the honest validators. */
  readonly pay: number;
  /** The same for each CPU second of training alone. */
  readonly payForTraining: number;
}

/** Runs a fleet with these cheaters, and with one more honest validator than cheaters. All have the same stake. */
export async function runCheats(cheats: readonly CheatName[], seconds: number, folders: Folders, signal: AbortSignal) {
  const cast = [...Array.from({ length: cheats.length + 1 }, () => 'honest' as const), ...cheats];
  await using fleet = await Fleet.start({
    validators: cast.length,
    model: modelOf('digits'),
    script: (at) => [join(import.meta.dirname, 'validator.ts'), JSON.stringify(cast), String(at)],
    ...folders.next('digits'),
    signal,
  });
  const players = cast.map((role, at) => ({ role, at, name: fleet.validators[at]?.member.name ?? '' }));
  const ofHonest = <T>(all: readonly T[]): T[] => all.filter((_, at) => cast[at] === 'honest');
  const noticed = new Map<string, number>();
  const before = await cpuOf(fleet);
  const began = performance.now();
  fleet.go();

  let views: readonly View[] = [];
  const isSettled = (): boolean =>
    players.every(({ role, name }) => (role === 'honest' ? creditIn(views, name).credited > 0 : noticed.has(name)));
  for (let ms = 0; ms < seconds * 1000 + (isSettled() ? 0 : OVERTIME_MS); ) {
    await sleep(POLL_MS, undefined, { signal });
    views = await viewsOf(fleet);
    ms = performance.now() - began;
    for (const { tallies, convictions } of ofHonest(views))
      for (const { name } of players)
        if (!noticed.has(name) && (tallies.get(name)?.failed || convictions.has(name))) noticed.set(name, ms / 1000);
  }

  const after = await cpuOf(fleet);
  const results = players.map(({ role, at, name }) => {
    const { all, update } = spent(before, after, [at]);
    const saved = role === 'honest' ? 0 : update * ((CHEATS[role] as Role).uncharged ?? 0);
    const { claimed, credited } = creditIn(views, name);
    const evidence = ofHonest(views).flatMap(({ convictions }) => convictions.get(name) ?? [])[0];
    const rates = { pay: credited / (all - saved), payForTraining: credited / (update - saved) };
    return { role, noticedSeconds: noticed.get(name), evidence, claimed, credited, ...rates };
  });
  const usual = (rate: 'pay' | 'payForTraining'): number => median(ofHonest(results).map((one) => one[rate]));
  return results.map(
    (one): Outcome => ({
      ...one,
      pay: one.pay / usual('pay'),
      payForTraining: one.payForTraining / usual('payForTraining'),
    }),
  );
}

/** What must not happen; undefined if all is well. */
export function complaintAbout({ role, noticedSeconds, evidence, credited, pay }: Outcome): string | undefined {
  if (role !== 'honest') {
    if (noticedSeconds === undefined) return `The cheat ${role} was not noticed.`;
    return pay < 1 ? undefined : `The cheat ${role} pays: it earns ${pay.toFixed(2)} times as much as honest work.`;
  }
  if (evidence !== undefined) return `There is evidence against an honest validator: ${evidence}.`;
  return credited > 0 ? undefined : 'An honest validator has no credit.';
}

export const OUTCOME_COLUMNS: Columns<Outcome> = {
  validator: ({ role }) => role,
  'noticed after': ({ noticedSeconds }) => (noticedSeconds === undefined ? '' : `${noticedSeconds.toFixed(0)} s`),
  evidence: ({ evidence }) => evidence ?? 'none',
  claimed: ({ claimed }) => String(claimed),
  credited: ({ credited }) => String(credited),
  pay: ({ pay }) => pay.toFixed(2),
  'pay for training': ({ payForTraining }) => payForTraining.toFixed(2),
};
