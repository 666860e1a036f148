import { stepSizeOf } from '../../src/api/index.ts';
import { grid } from '../figures.ts';
import { ATTACKS, type Attack, honestAtFirst } from './attackers.ts';
import { mean } from './mean.ts';
import type { Settings } from './measures.ts';
import { NetworkTask } from './networks.ts';
import { modelOf } from './processes/runs.ts';
import { Fleet, type FleetOptions, RELIABLE, UNRELIABLE } from './simulator.ts';
import { TASKS } from './tasks.ts';

const EXCHANGES = 60;
const SEEDS = 3;
const { spec } = modelOf({ task: 'digits', preset: 'mlp', partition: 'iid' });

/** The conditions under which a fleet trains. With an attack, a third of the validators take part in it. */
export interface Fault extends Pick<FleetOptions, 'partition' | 'conditions' | 'work' | 'stragglers' | 'attack'> {
  /** Default: 12. */
  readonly validators?: number;
  /** Number of partitions of the rows. Default: one for each validator. */
  readonly parts?: number;
  readonly exchanges?: number;
  /** Afterwards all train for this many exchanges without a network. */
  readonly cutOff?: number;
}

/** Ten honest validators with one class each, and five that are honest for the first half of the time. */
export const lateAttack = (attack: Attack): Fault => ({
  partition: 'byLabel',
  validators: 15,
  parts: 10,
  exchanges: 2 * EXCHANGES,
  attack: honestAtFirst(EXCHANGES, attack),
});

/** Label flipping changes the data, so that attack cannot begin later. */
const { 'label roll': _, ...LATE_ATTACKS } = ATTACKS;

const FAULTS: Readonly<Record<string, Fault>> = {
  none: {},
  '4 validators': { validators: 4 },
  '100 validators': { validators: 100 },
  '1000 validators': { validators: 1000 },
  'one class each': { partition: 'byLabel' },
  'one class each, then all are cut off for as long': { partition: 'byLabel', cutOff: EXCHANGES },
  'each is away a third of the time': { conditions: { ...RELIABLE, online: 2 / 3 } },
  'half of the messages are lost, the others late': { conditions: UNRELIABLE },
  'no pause between exchanges': { work: 1 },
  'one is 30 times slower': { work: 0.2, stragglers: { 0: { slower: 30 } } },
  ...Object.fromEntries(Object.entries(ATTACKS).map(([name, attack]) => [`attack: ${name}`, { attack }])),
  ...Object.fromEntries(
    Object.entries(LATE_ATTACKS).map(([name, attack]) => [`one class each, later attack: ${name}`, lateAttack(attack)]),
  ),
};

export const loadDigits = (): Promise<NetworkTask> => NetworkTask.load(spec, TASKS.digits.read());

/** Mean error of the honest validators of a fleet with default settings. @param isFollowing whether momentum follows merges, as in validators */
export async function errorUnder(task: NetworkTask, fault: Fault, seed: number, isFollowing = true): Promise<number> {
  const { validators = 12, parts = validators, partition = 'iid', exchanges = EXCHANGES, cutOff = 0, attack } = fault;
  const attackers = attack === undefined ? 0 : Math.floor(validators / 3);
  const rolled = attack === ATTACKS['label roll'] ? attackers : 0;
  const { optimizer, localSteps } = spec.learning;
  const all = await task.trainees(validators, { ...stepSizeOf(optimizer), localSteps, partition, parts, rolled, seed });
  const trainees = isFollowing ? all.trainees : all.trainees.map(({ followMerge: _, ...trainee }) => trainee);
  const fleet = new Fleet({ ...fault, learning: {}, trainees, start: all.start, attackers, seed });
  try {
    await fleet.run(exchanges);
    for (const { id } of fleet.peers) fleet.cutOff(id, true);
    await fleet.run(cutOff);
    return mean(fleet.honest.map(({ participant }) => all.error(participant.average)));
  } finally {
    fleet.stop();
    all.dispose();
  }
}

/** Trains the digits under each fault, with momentum that follows merges and with momentum that does not. */
export async function faults({ nodes, seed, log }: Settings): Promise<readonly []> {
  const task = await loadDigits();
  const cells: string[][] = [];
  for (const [name, fault] of Object.entries(FAULTS)) {
    if ((fault.validators ?? 0) > nodes) continue;
    const line = [name];
    for (const isFollowing of [true, false]) {
      const errors: number[] = [];
      for (let nth = 0; nth < SEEDS; nth++) errors.push(await errorUnder(task, fault, seed + nth, isFollowing));
      line.push(mean(errors).toFixed(3));
    }
    log(`  ${line.join('  ')}`);
    cells.push(line);
  }
  log(grid(['fault', 'mean error', 'if momentum ignored merges'], cells));
  return [];
}
