/** Draws a study from a seed, in which agreements change, owners fall behind, and one of them lies. */
import { FORGED_DIGEST, Liar } from './liars.ts';
import { ownersOf, Simulation } from './simulation.ts';

const ROUNDS = 12;
const NAMES = [...'abcde'];

export type Fault = 'two results' | 'forged start' | 'went back' | 'no end';

/** @returns the promises that were broken */
export async function runStudy(seed: number): Promise<readonly Fault[]> {
  const simulation = new Simulation(5, { seed, rounds: ROUNDS });
  const { random, nodes } = simulation;
  const below = (limit: number): number => Math.floor(random() * limit);
  const [steady, late, absent, lying, guest] = [nodes[0]!, nodes[1]!, nodes[2]!, nodes[3]!, nodes[4]!];
  const liar = new Liar(simulation, lying);
  const faults = new Set<Fault>();
  let [agreement, highest] = [0, 0];
  const agree = (owners: number, weight = 1): void => {
    const [fleetOf, number] = [ownersOf(NAMES.slice(0, owners)), ++agreement];
    simulation.fleet = (node) => {
      const fleet = fleetOf(node);
      return { ...fleet, agreement: number, seats: fleet.seats!.map((seat) => ({ ...seat, weight })) };
    };
  };
  const until = (holds: () => boolean, limitMs: number): Promise<boolean> =>
    simulation.until(() => {
      if (nodes.some(({ isHonest, state }) => isHonest && state?.result.digest === FORGED_DIGEST))
        faults.add('forged start');
      // A member that is present is awaited, so no group opens behind it.
      const age = steady.state?.result.age ?? highest;
      if (age < highest) faults.add('went back');
      highest = age;
      return holds();
    }, limitMs);
  const train = (rounds: number): Promise<boolean> => {
    const goal = Math.min(ROUNDS, highest + rounds);
    return until(() => highest >= goal, 300_000);
  };

  const [lie, jitter] = [seed % 3, below(2) * below(30)];
  simulation.delayMs = () => 5 + below(jitter);
  if (lie === 0) {
    const victims = ['0', '1', '2'].filter(() => random() < 0.7);
    liar.splitLocks(1 + 4 * below(2), `${below(3)}`, victims, 10 + below(2) * 20 + below(2) * below(500));
  }
  agree(4);
  simulation.start(steady, late, absent, lying);
  await train(1 + below(4));
  if (lie === 1) {
    late.stop();
    await train(1 + below(4));
    if (random() < 0.7) absent.stop();
    const lead = below(6) - 3;
    liar.forgeStarts(({ result }) => result.age + lead, random() < 0.5);
    agree(4, 1 + below(2));
    await until(() => false, 1000);
    simulation.start(late);
    await train(1);
    if (absent.loop === undefined) simulation.start(absent);
  }
  if (lie === 2) {
    agree(5);
    simulation.start(guest);
    await train(3 + below(3));
    guest.stop();
    const [last, kinds] = [below(2) * below(4), random() < 0.5 ? ['offer'] : ['offer', 'prepare', 'commit', 'wish']];
    liar.replay(below(8000), ({ kind, round }) => kinds.includes(kind) && round <= last);
    agree(4);
  }
  if (!(await until(simulation.isOver, 900_000))) faults.add('no end');
  if ([...simulation.settled.values()].some(({ size }) => size > 1)) faults.add('two results');
  for (const node of nodes) if (node.loop) node.stop();
  return [...faults];
}
