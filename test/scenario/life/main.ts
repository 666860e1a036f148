import { parseArgs } from 'node:util';
import { gatedStepsOf, runGatedLife } from './gated/run.ts';
import { GATED_STEPS, type GatedStepName } from './gated/steps.ts';
import { FLEET_STATES } from './rest.ts';
import { runLife } from './run.ts';

const HELP = `Takes a Model on an embedded cluster through what happens after its first day, and compares its status with its answers.

Usage: npm run test:life -- [--model endless|table|adapter] [--seed SEED] [--rounds N] [--steps NAMES] [--fleet STATES]

  --model endless  a Model that never stops training: new exports, edited specs, scaling, restarts, restores and full volumes (default)
  --model table    a Model of murmur train, with a gate: bad exports, promotions, rollbacks, lost volumes, slow disks, servers,
                   and validators that are replaced, added, drained, upgraded and given new keys
  --model adapter  the same with the adapter of a tiny language model
  --seed SEED      selects the rows, the steps and their order (default 1)
  --rounds N       how often each step is taken (default 10)
  --steps NAMES    for table and adapter: only these steps, in this order, with commas between them
  --fleet STATES   the states in which each step finds the fleet, in turn (default awake,asleep,suspended)
  --help           this text

Ends with 1 if a Ready Model does not answer, if another version answers than the status names, if a reported metric does not hold on
unseen rows, or if the advice of a condition does not help.
`;

const { values } = parseArgs({
  options: {
    model: { type: 'string', default: 'endless' },
    seed: { type: 'string', default: '1' },
    rounds: { type: 'string', default: '10' },
    steps: { type: 'string' },
    fleet: { type: 'string', default: FLEET_STATES.join() },
    help: { type: 'boolean' },
  },
});
const { model } = values;
const [seed, rounds] = [Number(values.seed), Number(values.rounds)];
const named = values.steps?.split(',');
const states = FLEET_STATES.filter((state) => values.fleet.split(',').includes(state));
const areStates = states.length === values.fleet.split(',').length;
const isStep = (name: string): name is GatedStepName => Object.hasOwn(GATED_STEPS, name);
const isGated = model === 'table' || model === 'adapter';
const fitsModel = isGated ? (named?.every(isStep) ?? true) : model === 'endless' && named === undefined;
if (values.help || !fitsModel || !areStates || !Number.isInteger(seed) || !Number.isInteger(rounds) || rounds < 1) {
  console.log(HELP);
  process.exit(values.help ? 0 : 2);
}
if (isGated) {
  const steps = named?.filter(isStep) ?? gatedStepsOf(seed, rounds);
  await runGatedLife({ subject: model, seed, steps, states, log: console.log });
} else await runLife(seed, rounds, console.log, states);
