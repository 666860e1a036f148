import { stepSizeOf } from '../../src/api/index.ts';
import { grid } from '../figures.ts';
import { ADAPTIVE_ATTACKS, ATTACKS, type Attack, honestAtFirst } from './attackers.ts';
import { loadDigits } from './faults.ts';
import { mean } from './mean.ts';
import type { Settings } from './measures.ts';
import type { NetworkTask } from './networks.ts';
import { Fleet, type FleetOptions, learnerOf, learningOf, RELIABLE, UNRELIABLE } from './simulator.ts';
import type { Partition } from './tables.ts';

const EXCHANGES = 120;
const HALF_TIME = EXCHANGES / 2;
const CLIPS = ['auto', 'curvature'] as const;

/** A fleet whose last quarter attacks, or is honest. The others have all rows between them, and that quarter has copies. */
export interface PoisonCase extends Pick<FleetOptions, 'conditions' | 'attack'> {
  /** Default: 12. */
  readonly validators?: number;
  /** How the rows are really divided. Validators always expect different data. Default: by label. */
  readonly rows?: Partition;
  readonly hasOwnProbe?: boolean;
  /** Whether the validator with the only rows of the last class joins at half time. */
  readonly hasNewcomer?: boolean;
}

const { ALIE, IPM, ...OTHER_ATTACKS } = ATTACKS;

/** What remains of an attack if all its models are left out. */
const silent: Attack = (self) => ({ ...learnerOf(self.participant), message: async () => undefined });

export const POISON_CASES = {
  'no attack': {},
  'the quarter sends nothing': { attack: silent },
  ALIE: { attack: ALIE },
  IPM: { attack: IPM },
  'ALIE on a trained fleet': { attack: honestAtFirst(HALF_TIME, ALIE) },
  'IPM on a trained fleet': { attack: honestAtFirst(HALF_TIME, IPM) },
  ...Object.fromEntries(
    Object.entries({ ...ADAPTIVE_ATTACKS, ...OTHER_ATTACKS }).map(([name, attack]) => [name, { attack }]),
  ),
  'each is away for a third of the time': { conditions: { ...RELIABLE, online: 2 / 3 } },
  'half of the messages are lost, the others late': { conditions: UNRELIABLE },
  'a newcomer has the only rows of a class': { hasNewcomer: true },
  'all have the same kind of rows': { rows: 'iid' },
  '4 validators': { validators: 4 },
  '4 validators, ALIE': { validators: 4, attack: ALIE },
  '100 validators': { validators: 100 },
  'own probes': { hasOwnProbe: true },
  'own probes, ALIE': { hasOwnProbe: true, attack: ALIE },
} as const satisfies Readonly<Record<string, PoisonCase>>;

/** Mean error of the first three quarters of the validators, which are always honest. */
export async function errorWith(
  task: NetworkTask,
  clip: (typeof CLIPS)[number],
  { validators = 12, rows = 'byLabel', hasOwnProbe = false, hasNewcomer = false, ...faults }: PoisonCase,
  seed: number,
): Promise<number> {
  const quarter = Math.floor(validators / 4);
  const parts = validators - quarter;
  const attackers = faults.attack === undefined ? 0 : quarter;
  const rolled = faults.attack === ATTACKS['label roll'] ? attackers : 0;
  const { optimizer, localSteps } = learningOf({});
  const training = { ...stepSizeOf(optimizer), localSteps, partition: rows, parts, rolled, hasOwnProbe, seed };
  const { trainees, start, error, dispose } = await task.trainees(validators, training);
  const fleet = new Fleet({ ...faults, learning: { clip }, partition: 'byLabel', trainees, start, attackers, seed });
  const measured = fleet.peers.slice(0, parts);
  const newcomer = measured.at(-1)?.id ?? '';
  try {
    if (hasNewcomer) fleet.setOnline(newcomer, false);
    await fleet.run(HALF_TIME);
    if (hasNewcomer) fleet.setOnline(newcomer, true);
    await fleet.run(EXCHANGES - HALF_TIME);
    return mean(measured.map(({ participant }) => error(participant.average)));
  } finally {
    fleet.stop();
    dispose();
  }
}

/** Trains the digits, divided by label, under attacks and faults, with `learning.clip: auto` and with `curvature`. */
export async function poison({ nodes, seed, log }: Settings, seeds: number): Promise<readonly []> {
  const task = await loadDigits();
  const cells: string[][] = [];
  for (const [name, one] of Object.entries<PoisonCase>(POISON_CASES)) {
    if ((one.validators ?? 0) > nodes) continue;
    const line = [name];
    for (const clip of CLIPS) {
      const errors: number[] = [];
      for (let nth = 0; nth < seeds; nth++) errors.push(await errorWith(task, clip, one, seed + nth));
      const range = `${Math.min(...errors).toFixed(3)}–${Math.max(...errors).toFixed(3)}`;
      line.push(`${mean(errors).toFixed(3)} (${range})`);
    }
    log(`  ${line.join('  ')}`);
    cells.push(line);
  }
  log(grid(['mean error', ...CLIPS.map((clip) => `clip: ${clip}`)], cells));
  return [];
}
