/** Draws a run with masks from a seed, and says which promises it has broken. Faults and lies end after a while. */
import { hash } from 'node:crypto';
import { completeSpec, TrainingSpec, WrittenSpec } from '../../../../../../src/api/index.ts';
import { slotOf } from '../../../../../../src/network/membership/index.ts';
import type { Envelope } from '../../../../../../src/validator/learn/loops/common-rounds/agreement/notes.ts';
import { VolatileDisk } from '../../../../network/chunks/volatile-disk.ts';
import { noteIn } from '../schedules.ts';
import { type Node, ownersOf, Simulation } from '../simulation.ts';
import { LIES } from './lies.ts';
import { Observer } from './observer.ts';
import { Trainings } from './trainings.ts';

/** An owner is away after so long without a sign of life. */
const ABSENT_MS = 5000;
const ROUNDS = 3;
/** These weights have three slices. */
const LARGE = 40_000;

const SKIPPING = { skipAbsentOwners: true, privacy: { epsilon: '1' }, pace: 'fixed', waitMilliseconds: 10 };

function modelWith(more: object) {
  const written = {
    code: { runtime: 'local', rounds: ROUNDS, timeoutSeconds: ABSENT_MS / 1000 },
    learning: { commonRounds: {}, pace: 'adaptive', secureSum: true, ...more },
  };
  const spec = TrainingSpec.parse(completeSpec(WrittenSpec.parse(written)));
  return { uid: 'model', name: 'model', generation: 1, probeSeed: 1, spec };
}

/** Each set of owners that may go on without the rest. */
const quorumsOf = (names: readonly string[]): string[][] =>
  Array.from({ length: 2 ** names.length }, (_, bits) => names.filter((_, at) => bits & (1 << at))).filter(
    ({ length }) => 3 * length > 2 * names.length,
  );

export interface Outcome {
  readonly violations: readonly string[];
  /** The sums of all honest seats that could be formed, and the parts and results that were checked. */
  readonly sums: number;
  readonly parts: number;
  readonly results: number;
  readonly hasLaterTurns: boolean;
  readonly hasLeftOut: boolean;
}

/** @param skips with `learning.skipAbsentOwners`. Some owners are then away for a while */
export async function runMaskedSchedule(seed: number, skips = false): Promise<Outcome> {
  const count = (skips ? [4, 4, 4, 4, 5, 7] : [3, 3, 3, 4, 4, 5])[seed % 6]!;
  const [faultsMs, liesMs] = skips ? [12_000, 15_000] : [4000, 7000];
  const model = modelWith(skips ? SKIPPING : {});
  const pick = <T>(from: readonly T[], ...words: readonly unknown[]): T =>
    from[hash('sha1', `${seed} ${words}`, 'buffer').readUInt32LE() % from.length]!;
  const names = Array.from({ length: count }, (_, at) => `owner${at}`);
  // The further validator belongs to one of the first three owners, which are in each agreement.
  const further = pick(['none', 'none', 'seat', 'follower'], 'further');
  const owners = further === 'none' ? names : [...names, pick(names.slice(0, 3), 'its owner')];
  const simulation = new Simulation(owners.length, { seed });
  const { clock, random, nodes } = simulation;
  const below = (limit: number): number => Math.floor(random() * limit);
  const hasFaults = (): boolean => clock.now < faultsMs;
  const ownerOf = ({ peerId }: { readonly peerId: string }): string => owners[Number(peerId)]!;
  const follower = further === 'follower' ? nodes.at(-1) : undefined;
  using observer = new Observer(nodes);

  // The last owner may come or go, and each node hears of that at its own time.
  const change = count > 3 && !skips ? pick(['none', 'none', 'joins', 'leaves'], 'change') : 'none';
  const changeAt = owners.map(() => 500 + below(faultsMs - 1000));
  const hasLast = ({ peerId }: Node): boolean =>
    change === 'none' || (change === 'joins') === clock.now >= changeAt[Number(peerId)]!;
  const isIn = (node: Node): boolean => ownerOf(node) !== names.at(-1) || hasLast(node);
  const withOtherMembers = new Set<Node>();
  const whole = ownersOf(owners, follower ? [count] : []);
  simulation.fleet = (node) => {
    const fleet = whole(node);
    const hides = withOtherMembers.has(node) && count > 3 + Number(skips) && clock.now > 700 && hasFaults();
    const hidden = hides ? names.find((name) => name !== ownerOf(node)) : hasLast(node) ? '' : names.at(-1);
    return { ...fleet, seats: fleet.seats!.filter(({ owner }) => owner !== hidden) };
  };
  const seats = whole(nodes[0]!).seats!.map(({ peerId }) => peerId);
  const fewer = seats.filter((peerId) => ownerOf({ peerId }) !== names.at(-1));
  const seatsOf = (some: readonly string[]): string[] => seats.filter((peerId) => some.includes(ownerOf({ peerId })));
  const agreements = skips ? quorumsOf(names).map(seatsOf) : change === 'none' ? [seats] : [seats, fewer];

  // Two of the first three owners are honest.
  const suspects = [names[below(3)]!, ...names.slice(3)];
  const liars = random() < 0.3 ? [] : suspects.slice(0, 1 + below(skips ? Math.floor((count - 1) / 3) : count - 2));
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
  const signed = new Map<string, Uint8Array>();
  simulation.drops = (note) => {
    if (hasFaults()) heard.push(note);
    const isLiable = skips && seats.includes(note.author) && nodes[Number(note.author)]!.isHonest;
    const slot = isLiable ? slotOf(noteIn(note)) : undefined;
    if (slot === undefined) return false;
    const key = `${note.author} ${slot}`;
    if (Buffer.compare(signed.get(key) ?? note.body, note.body) !== 0)
      observer.violations.add('An honest seat signs two notes for one turn.');
    signed.set(key, note.body);
    return false;
  };
  // Most lies stop the rounds, so those that began at once would never meet a trained change.
  const firstLie = pick([0, 1, 1, 1, 2, 3, 4], 'first lie');
  const isLying = (): boolean => clock.now < liesMs && (honest[0]!.state?.round ?? 0) >= firstLie;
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
  for (let at = 0; at < faultsMs; at += 200 + below(2000))
    clock.at(at, () => {
      sides = nodes.map((node) => (isTwin(node) ? Number(twins.includes(node)) : below(2)));
      isCut = at > 0 && random() < 0.25;
    });
  // Owners stop or lose all connections in some round, and come back sooner or later than the others go on.
  const absent = skips ? [pick(names, 'absent'), ...(pick([0, 0, 0, 1], 'two') ? [pick(names, 'second')] : [])] : [];
  const away = new Set<string>();
  const leave = (owner: string): void => {
    const own = nodes.filter((node) => ownerOf(node) === owner);
    if ((own[0]!.state?.round ?? 0) < pick([1, 1, 2, 3], owner, 'round')) {
      clock.at(clock.now + 1 + below(200), () => leave(owner));
      return;
    }
    away.add(owner);
    if (pick([true, false], owner, 'stops')) for (const node of own) if (node.loop) node.stop();
    clock.at(clock.now + ABSENT_MS * pick([1, 1, 2, 3, 5], owner, 'long') + below(1500) - 500, () => {
      away.delete(owner);
      for (const node of own) start(node);
    });
  };
  for (const owner of new Set(absent)) leave(owner);
  const isTwin = (node: Node): boolean => twins.some(({ peerId }) => peerId === node.peerId);
  simulation.isLinked = (a, b) => {
    if (ownerOf(a) !== ownerOf(b) && (away.has(ownerOf(a)) || away.has(ownerOf(b)))) return false;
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
  clock.at(faultsMs, () => {
    for (const twin of twins) if (twin.loop) twin.stop();
  });

  const isSettled = (): boolean => change === 'none' || clock.now > faultsMs + 500;
  const isOver = (): boolean => isSettled() && honest.filter(isIn).every(({ state }) => state?.isOver);
  const hasEnded = await simulation.until(isOver, 300_000);
  const age = nodes[0]!.state?.result.age;
  const leftOut = honest[0]!.state?.summed?.leftOut ?? [];
  await clock.runUntil(clock.now + 1);
  for (const node of nodes) if (node.loop) node.stop();

  const { violations, unmasked } = observer;
  if (!hasEnded) violations.add('The run does not end.');
  if ([...simulation.settled.values()].some(({ size }) => size > 1)) violations.add('Two results are settled.');
  if (leftOut.some(({ name }) => ![...absent, ...liars].includes(name)))
    violations.add('An owner that is there is left out.');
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
    hasLeftOut: leftOut.length > 0,
  };
}
