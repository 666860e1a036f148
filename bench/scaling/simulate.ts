import { loraSettingsOf } from '../../src/api/index.ts';
import type { TrainingModel } from '../../src/network/membership/index.ts';
import { StakeKey } from '../../src/network/trust/index.ts';
import { VirtualClock } from '../learning/clock.ts';
import type { LanguageTask } from '../models/language-task.ts';
import { Machine, USES, type Use } from './machine.ts';
import { Member } from './member.ts';
import { Network } from './network.ts';
import type { Prices } from './prices.ts';
import type { Conditions } from './runs.ts';
import { loadTrainer } from './trainer.ts';
import type { Version } from './voter.ts';

/** The clock is looked at after each of these. Certificates have their exact times. */
const SLICE_MS = 10;

export interface SimulationOptions extends Conditions {
  readonly task: Pick<LanguageTask, 'claims' | 'adapterOf'>;
  readonly prices: Prices;
  readonly model: TrainingModel;
  readonly size: number;
  /** A folder for the converted weights of the base. */
  readonly cache: string;
  /** Asked at each certificate. */
  readonly isOver: (certified: Certified) => boolean;
  readonly maxSeconds: number;
}

/** The state of a fleet when one of its validators first had a certificate. */
export interface Certified {
  readonly seconds: number;
  readonly age: number;
  /** Trained by all validators together. */
  readonly rows: number;
  /** The shares of the time so far, as a mean over the validators. The rest was spent waiting. */
  readonly shares: Readonly<Record<Use, number>>;
  /** Sent by a validator, on average. */
  readonly bytes: number;
  /** The weights of the best version. */
  readonly best: Version['tensors'];
}

/** Trains a fleet on a virtual clock. Equal options give equal results. @returns the last certificate, unless time ran out before it */
export async function simulate(options: SimulationOptions): Promise<Certified | undefined> {
  const { task, model, size, cache, delayMs, megabits, slowest, isOver, maxSeconds } = options;
  using trainers = new DisposableStack();
  const clock = new VirtualClock();
  const [fleet, versions] = [new Map<string, Member>(), new Map<string, Version>()];
  const members = Array.from({ length: size }, (_, index) => ({
    peerId: `validator-${index}`,
    stakeKey: new StakeKey(Buffer.alloc(32, index + 1)).publicKey,
    weight: 1,
  }));
  const failures: unknown[] = [];
  const certified: Certified[] = [];
  let newestAge = 0;
  const stateAt = (age: number, member: Member): Certified => {
    const mean = (of: (one: Member) => number): number =>
      [...fleet.values()].reduce((sum, one) => sum + of(one), 0) / size;
    const shares = USES.map((use) => [use, mean(({ machine }) => machine.spent[use]) / clock.now]);
    return {
      seconds: clock.now / 1000,
      age,
      rows: size * mean(({ steps }) => steps) * loraSettingsOf(model.spec).batchSize,
      shares: Object.fromEntries(shares),
      bytes: mean(({ machine }) => machine.sentBytes),
      best: versions.get(String(member.voter.best?.cid))?.tensors ?? task.adapterOf(),
    };
  };
  const network = new Network(clock, delayMs);
  for (const [index, self] of members.entries()) {
    const member: Member = new Member({
      ...{ self, members, model, fleet, versions, network, clock, prices: options.prices },
      trainer: trainers.use(await loadTrainer(task, model, { index, of: size }, cache)),
      machine: new Machine(clock, { megabits, slowness: index === size - 1 ? slowest : 1 }),
      onFailure: (error) => void failures.push(error),
      onCertified({ age }) {
        if (age > newestAge) certified.push(stateAt(age, member));
        newestAge = Math.max(newestAge, age);
      },
    });
    fleet.set(self.peerId, member);
  }
  const stop = new AbortController();
  trainers.defer(() => stop.abort());
  for (const member of fleet.values())
    member.run(AbortSignal.any([stop.signal])).catch((error) => failures.push(error));
  while (clock.now < 1000 * maxSeconds) {
    await clock.runUntil(clock.now + SLICE_MS);
    if (failures.length > 0) throw failures[0];
    const last = certified.splice(0).find(isOver);
    if (last !== undefined) return last;
  }
  return undefined;
}
