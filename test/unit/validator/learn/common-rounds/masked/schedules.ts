/** Draws a run with masks from a seed, and says which promises it has broken. Faults and lies end after a while. */
import { hash } from 'node:crypto';
import { completeSpec, TrainingSpec, WrittenSpec } from '../../../../../../src/api/index.ts';
import type { Envelope } from '../../../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import { VolatileDisk } from '../../../../network/chunks/volatile-disk.ts';
import { type Node, ownersOf, Simulation } from '../simulation.ts';
import { LIES } from './lies.ts';
import { Observer } from './observer.ts';
import { Trainings } from './trainings.ts';

const FAULTS_MS = 4000;
const LIES_MS = 7000;
const ROUNDS = 3;
/** These weights have three slices. */
const LARGE = 40_000;

const written = {
  code: { runtime: 'local', rounds: ROUNDS, timeoutSeconds: 5 },
  learning: { commonRounds: {}, pace: 'adaptive', secureSum: true },
};
const spec = TrainingSpec.parse(completeSpec(WrittenSpec.parse(written)));
const model = { uid: 'model', name: 'model', generation: 1, probeSeed: 1, spec };

export interface Outcome {
  readonly violations: readonly string[];
  /** The sums of all honest seats that could be formed, and the parts and results that were checked. */
  readonly sums: number;
  readonly parts: number;
  readonly results: number;
  readonly hasLaterTurns: boolean;
}

export async function runMaskedSchedule(seed: number): Promise<Outcome> {
  const count = [3, 3, 3, 4, 4, 5][seed % 6]!;
  const pick = <T>(from: readonly T[], ...words: readonly unknown[]): T =>
    from[hash('sha1', `${seed} ${words}`, 'buffer').readUInt32LE() % from.length]!;
  const names = Array.from({ length: count }, (_, at) => `owner${at}`);
  // The further validator belongs to one of the first three owners, which are in each agreement.
  const further = pick(['none', 'none', 'seat', 'follower'], 'further');
  const owners = further === 'none' ? names : [...names, pick(names.slice(0, 3), 'its owner')];
  const simulation = new Simulation(owners.length, { seed });
  const { clock, random, nodes } = simulation;
  const below = (limit: number): number => Math.floor(random() * limit);
  const hasFaults = (): boolean => clock.now < FAULTS_MS;
  const ownerOf = ({ peerId }: { readonly peerId: string }): string => owners[Number(peerId)]!;
  const follower = further === 'follower' ? nodes.at(-1) : undefined;
  using observer = new Observer(nodes);

  // The last owner may come or go, and each node hears of that at its own time.
  const change = count > 3 ? pick(['none', 'none', 'joins', 'leaves'], 'change') : 'none';
  const changeAt = owners.map(() => 500 + below(FAULTS_MS - 1000));
  const hasLast = ({ peerId }: Node): boolean =>
    change === 'none' || (change === 'joins') === clock.now >= changeAt[Number(peerId)]!;
  const isIn = (node: Node): boolean => ownerOf(node) !== names.at(-1) || hasLast(node);
  const withOtherMembers = new Set<Node>();
  const whole = ownersOf(owners, follower ? [count] : []);
  simulation.fleet = (node) => {
    const fleet = whole(node);
    const hides = withOtherMembers.has(node) && count > 3 && clock.now > 700 && hasFaults();
    const absent = hides ? names.find((name) => name !== ownerOf(node)) : hasLast(node) ? '' : names.at(-1);
    return { ...fleet, seats: fleet.seats!.filter(({ owner }) => owner !== absent) };
  };
  const seats = whole(nodes[0]!).seats!.map(({ peerId }) => peerId);
  const fewer = seats.filter((peerId) => ownerOf({ peerId }) !== names.at(-1));
  const agreements = change === 'none' ? [seats] : [seats, fewer];

  // Two of the first three owners are honest.
  const suspects = [names[below(3)]!, ...names.slice(3)];
  const liars = random() < 0.3 ? [] : suspects.slice(0, 1 + below(count - 2));
  const [hasRows, spent] = [random() < 0.8, random() < 0.15 ? names[below(3)] : undefined];
  const trainings = new Trainings({ nodes: [...nodes], ownerOf, follower, observer });
  for (const [at, node] of nodes.entries()) {
    const weights = new Float32Array(seed % 50 === 0 ? LARGE : node.weights.length);
    const rows = hasRows ? (node === follower ? pick([7, 2000], 'rows') : 100 + 50 * at) : undefined;
    const isSpent = (): boolean => ownerOf(node) === spent && (node.state?.result.age ?? 0) >= ROUNDS - 1;
    const isHonest = !liars.includes(ownerOf(node));
    Object.assign(node, { weights, first: weights.with(at, 1), rows, trainMs: below(300), isHonest });
    node.options = { model, isSpent };
    if (isHonest) trainings.watch(node);
  }
  const honest = nodes.filter(({ isHonest }) => isHonest);
  const heard: Envelope[] = [];
  simulation.drops = (note) => {
    if (hasFaults()) heard.push(note);
    return false;
  };
  // Most lies stop the rounds, so those that began at once would never meet a trained change.
  const firstLie = pick([0, 1, 1, 1, 2, 3, 4], 'first lie');
  const isLying = (): boolean => clock.now < LIES_MS && (honest[0]!.state?.round ?? 0) >= firstLie;
  const plot = { simulation, observer, isLying, heard, pick, withOtherMembers };
  for (const node of nodes.filter((one) => !one.isHonest && one !== follower)) LIES[below(LIES.length)]!(node, plot);
  const twins = nodes.slice(owners.length);

  const [lossRate, lateRate] = [0.4 * random() ** 2, 0.2 * random() ** 2];
  simulation.delayMs = () => {
    if (hasFaults() && random() < lossRate) return undefined;
    return 1 + below(hasFaults() && random() < lateRate ? 3000 : 20);
  };
  // Each twin has a side of its own. While the network is cut, all others reach only their side too.
  const hub = random() < 0.35 ? `${below(3)}` : undefined;
  let [sides, isCut] = [nodes.map(() => 0), false];
  for (let at = 0; at < FAULTS_MS; at += 200 + below(2000))
    clock.at(at, () => {
      sides = nodes.map((node) => (isTwin(node) ? Number(twins.includes(node)) : below(2)));
      isCut = at > 0 && random() < 0.25;
    });
  const isTwin = (node: Node): boolean => twins.some(({ peerId }) => peerId === node.peerId);
  simulation.isLinked = (a, b) => {
    if (hub !== undefined && a.peerId !== hub && b.peerId !== hub && ownerOf(a) !== ownerOf(b)) return false;
    return !hasFaults() || sides[nodes.indexOf(a)] === sides[nodes.indexOf(b)] || !(isCut || isTwin(a) || isTwin(b));
  };

  // Crashes come in the middle of writes and of sums. One member may lose its volume in them.
  const unlucky = random() < 0.6 ? honest[below(honest.length)] : undefined;
  const crashRate = 0.02 * random() ** 2;
  const start = (node: Node): void => {
    if (node.loop === undefined && isIn(node) && (hasFaults() || !twins.includes(node))) simulation.start(node);
  };
  const mayCrash = (node: Node, rate: number): void => {
    if (hasFaults() && random() < rate) clock.at(clock.now + below(2) * below(30), () => crash(node));
  };
  const arm = (node: Node): void => {
    node.disk.before = () => {
      mayCrash(node, node === unlucky ? 2 * crashRate : crashRate);
      return random() < 0.05 ? new Promise<void>((resolve) => clock.at(clock.now + 1, resolve)) : undefined;
    };
  };
  const crash = (node: Node): void => {
    if (node.loop === undefined) return;
    node.stop();
    if (node === unlucky) arm(Object.assign(node, { disk: new VolatileDisk() }));
    clock.at(clock.now + 10 + below(1000), () => start(node));
  };
  for (const node of honest) {
    arm(node);
    node.forgeItem = (item, wanted) => {
      observer.sent(node, item, wanted);
      mayCrash(node, 10 * crashRate);
      return item;
    };
  }
  for (const node of nodes) {
    if (firstLie === 0 || !twins.includes(node)) start(node);
    clock.at(changeAt[Number(node.peerId)]!, () => (isIn(node) ? start(node) : node.loop && node.stop()));
  }
  clock.at(FAULTS_MS, () => {
    for (const twin of twins) if (twin.loop) twin.stop();
  });

  const isSettled = (): boolean => change === 'none' || clock.now > FAULTS_MS + 500;
  const isOver = (): boolean => isSettled() && honest.filter(isIn).every(({ state }) => state?.isOver);
  const hasEnded = await simulation.until(isOver, 300_000);
  const age = nodes[0]!.state?.result.age;
  await clock.runUntil(clock.now + 1);
  for (const node of nodes) if (node.loop) node.stop();

  const { violations, unmasked } = observer;
  if (!hasEnded) violations.add('The run does not end.');
  if ([...simulation.settled.values()].some(({ size }) => size > 1)) violations.add('Two results are settled.');
  const sums = observer.judge(agreements);
  trainings.judgeParts(change !== 'none');
  const results = liars.length === 0 ? trainings.judgeResults(agreements) : 0;
  if (liars.length === 0 && age !== ROUNDS - Number(spent !== undefined)) violations.add(`The run ends at age ${age}.`);
  return {
    violations: [...violations],
    sums,
    parts: unmasked.length,
    results,
    hasLaterTurns: simulation.highestTurn > 0,
  };
}
