import type { KindName } from '../../../src/api/index.ts';
import { type Random, seeded, seedOf } from '../../../src/lib/base/random.ts';
import { mountedConfigMaps } from '../../../src/operator/objects/pod-volumes.ts';
import type { TestApi } from '../../apiserver/harness.ts';
import { refusalProblems } from './check-refusal.ts';
import { isKeptSize } from './check-results.ts';
import type { Any } from './cluster.ts';
import { homeSpec } from './initial-specs.ts';
import { deck, describeMutation, drawMutation, type Mutation, mutated, pathText, pick, type Spec } from './mutation.ts';
import { differences, type Snapshot } from './snapshot.ts';
import { nameFor, type Target, World } from './world.ts';

export interface RunOptions {
  readonly seed: number;
  /** Numbers of the steps to run. */
  readonly steps: readonly number[];
  readonly keepGoing: boolean;
  readonly say: (line: string) => void;
}

export interface Totals {
  readonly steps: number;
  readonly mutations: number;
  readonly refused: number;
  readonly failed: readonly number[];
}

/** Largest number of validators and shards in a step. */
const MOST_VALIDATORS = 5;
const MOST_SHARDS = 16;
const KINDS_OF_PEOPLE: readonly KindName[] = ['ValidatorNode', 'ValidatorFleet', 'Model', 'ModelShard'];
/** Probabilities of additional actions in a step. */
const CHANCE = { guest: 0.35, child: 0.2, second: 0.25, evict: 0.15, hasty: 0.15 } as const;

/** Offset between the mutations of consecutive seeds. */
const STRIDE = 100;
const DECK = deck(isDear);

/** A step, determined by seed and number. */
interface Step {
  readonly number: number;
  readonly random: Random;
  /** Its first mutation. */
  readonly card: Mutation;
  /** A pod that is deleted right before. */
  readonly evicted: string | undefined;
  /** Whether the change is reverted before the operator has finished. */
  readonly hasty: boolean;
}

/** Runs the steps of one seed. */
export async function run(api: TestApi, { seed, steps, keepGoing, say }: RunOptions): Promise<Totals> {
  const world = await World.begin(api);
  const totals = { steps: 0, mutations: 0, refused: 0, failed: [] as number[] };
  try {
    let { snapshot: base, problems: first } = await world.untilAtRest();
    if (first.length > 0)
      throw new Error(`seed ${seed}: the small world is not fine to begin with:\n${first.join('\n')}`);
    for (const number of steps) {
      const outcome = await new StepRun(world, base, draw(seed, number)).take();
      totals.steps += 1;
      totals.mutations += outcome.mutations;
      totals.refused += outcome.refused;
      say(`seed ${seed} step ${number}: ${outcome.scenario.join('; ')}`);
      if (outcome.problems.length > 0) {
        totals.failed.push(number);
        say(`seed ${seed} step ${number} FAILED:\n${outcome.problems.map((problem) => `    ${problem}`).join('\n')}`);
        for (const line of outcome.world) say(`    ${line}`);
        if (!keepGoing) break;
      }
      base = outcome.base;
    }
  } finally {
    await world.end();
  }
  return totals;
}

function draw(seed: number, number: number): Step {
  const random = seeded(seedOf(`${seed}/${number}`));
  const evicted = random() < CHANCE.evict ? pick(['flock-0', 'flock-1', 'solo'], random) : undefined;
  // Consecutive seeds use different mutations, so that together they test all.
  const card = DECK[(seed * STRIDE + number) % DECK.length] as Mutation;
  return { number, random, card: { ...card, alongside: random() < 0.85 }, evicted, hasty: random() < CHANCE.hasty };
}

/** Whether a mutation would create too many objects for a test. */
function isDear({ field, value }: Mutation): boolean {
  const name = pathText(field);
  if (typeof value !== 'number' || typeof field.schema.maximum !== 'number' || value > field.schema.maximum)
    return false;
  if (field.kind === 'ValidatorFleet' && name === 'replicas') return value > MOST_VALIDATORS;
  return field.kind === 'Model' && name === 'shards.count' && value > MOST_SHARDS;
}

interface Outcome {
  readonly scenario: readonly string[];
  readonly problems: readonly string[];
  /** Summary of the state before and after. */
  readonly world: readonly string[];
  /** The state at the start of the next step. */
  readonly base: Snapshot;
  readonly mutations: number;
  readonly refused: number;
}

/** A written spec and the previous one. */
interface Written {
  readonly target: Target;
  readonly before: Spec | undefined;
}

class StepRun {
  readonly #world: World;
  readonly #base: Snapshot;
  readonly #step: Step;
  readonly #scenario: string[] = [];
  readonly #problems: string[] = [];
  readonly #written: Written[] = [];
  #mutations = 0;
  #refused = 0;

  constructor(world: World, base: Snapshot, step: Step) {
    this.#world = world;
    this.#base = base;
    this.#step = step;
  }

  async take(): Promise<Outcome> {
    const { random, evicted, hasty } = this.#step;
    if (evicted !== undefined) {
      this.#scenario.push(`pod ${evicted} goes`);
      await this.#world.evict(evicted);
    }
    const times = random() < CHANCE.second ? 2 : 1;
    for (let time = 0; time < times; time++) await this.#mutate(time === 0 ? this.#step.card : undefined);
    // A rejected change has no effect to wait for.
    if (this.#written.length === 0 && evicted === undefined) return this.#outcome(this.#base, this.#base);
    let mutatedWorld = this.#base;
    if (hasty) this.#scenario.push('at once');
    else mutatedWorld = await this.#rest('');
    await this.#goBack();
    const after = await this.#rest('back: ');
    this.#problems.push(...this.#restored(after).map((line) => `back: ${line}`));
    return this.#outcome(mutatedWorld, after);
  }

  #outcome(mutatedWorld: Snapshot, after: Snapshot): Outcome {
    return {
      scenario: this.#scenario,
      problems: this.#problems,
      world: [`before: ${brief(this.#base)}`, `after:  ${brief(mutatedWorld)}`, `back:   ${brief(after)}`],
      base: after,
      mutations: this.#mutations,
      refused: this.#refused,
    };
  }

  async #mutate(card: Mutation | undefined): Promise<void> {
    const { random } = this.#step;
    const kind = card?.field.kind ?? pick(KINDS_OF_PEOPLE, random);
    const mutation = card ?? drawMutation(kind, random, isDear);
    const all = random() < CHANCE.child ? this.#world.children : this.#world.people;
    const targets = all.filter((one) => one.kind === kind);
    if (targets.length === 0 || random() < CHANCE.guest) return this.#invite(mutation);
    const target = pick(targets, random);
    const before = await this.#world.present(target);
    if (before === undefined) return;
    await this.#send(target, before, mutated(before, mutation), mutation);
  }

  /** Creates a new object with the mutation, to test immutable fields. */
  async #invite(mutation: Mutation): Promise<void> {
    const { kind } = mutation.field;
    const spec = mutated(homeSpec(kind), mutation);
    const name = nameFor(kind, 'guest', spec);
    if (this.#written.some(({ target }) => target.name === name)) return;
    await this.#send({ kind, name, hand: 'replace' }, undefined, spec, mutation);
  }

  async #send(target: Target, before: Spec | undefined, spec: Spec, mutation: Mutation): Promise<void> {
    const answer = await this.#world.write(target, spec);
    this.#mutations += 1;
    const what = `${before === undefined ? 'new ' : ''}${target.kind} ${target.name.slice(0, 20)} ${describeMutation(mutation)}`;
    if (answer.code < 300) {
      this.#scenario.push(what);
      this.#written.push({ target, before });
      return;
    }
    this.#refused += 1;
    this.#scenario.push(`${what}: refused`);
    this.#problems.push(...refusalProblems(answer, mutation).map((problem) => `${what} ${problem}`));
  }

  async #rest(when: string): Promise<Snapshot> {
    const { snapshot, problems } = await this.#world.untilAtRest();
    this.#problems.push(...problems.map((problem) => `${when}${problem}`));
    return snapshot;
  }

  /** Reverts the changes, last one first. Irreversible ones have to be rejected with the name of the field. */
  async #goBack(): Promise<void> {
    for (const { target, before } of this.#written.toReversed()) {
      if (before === undefined) {
        await this.#world.remove(target);
        continue;
      }
      const { code, body } = await this.#world.write(target, before);
      if (code < 300) continue;
      const message = String(body?.message);
      this.#scenario.push(`no way back: ${message.slice(0, 200)}`);
      if (!/can grow but not shrink/.test(message))
        this.#problems.push(`back: ${target.kind} ${target.name}: ${message}`);
    }
  }

  #restored(after: Snapshot): readonly string[] {
    // Values that can only grow, and their consequences, stay as they are.
    if (this.#scenario.some((line) => line.startsWith('no way back'))) return [];
    if (after.of('validatornodes').some(isKeptSize)) return [];
    return differences(this.#base, after).filter((line) => !this.#isRetained(line) && !this.#isKeptMount(line, after));
  }

  /** Whether the difference is the ConfigMap of a deleted Model, which a pod keeps instead of restarting. See ADR 61. */
  #isKeptMount(line: string, after: Snapshot): boolean {
    const [, name = '', field = ''] = /^(?:pods|validatornodes)\/([^.]+)\.(.*)$/.exec(line) ?? [];
    const [was, is] = [this.#base.get('pods', name), after.get('pods', name)];
    if (!was || !is || mountedConfigMaps(is).length <= mountedConfigMaps(was).length) return false;
    return /^annotations\.murmuration\.dev\/(pod-hash|replace-pod):|\+ \{"name":"configmap-/.test(field);
  }

  /** Whether the difference is a retained volume or key. */
  #isRetained(line: string): boolean {
    return [...this.#world.retained].some((node) =>
      ['secrets', 'persistentvolumeclaims'].some((plural) => line.slice(2).startsWith(`${plural}/${node}-`)),
    );
  }
}

function brief(snapshot: Snapshot): string {
  const ours = (['validatorfleets', 'validatornodes', 'models', 'modelshards'] as const).flatMap((plural) =>
    snapshot.of(plural).map(({ metadata, status }: Any) => {
      const ready = status?.conditions?.find(({ type }: Any) => type === 'Ready');
      return `${metadata.name}@${metadata.generation} ${ready?.status === 'True' ? 'ready' : (ready?.reason ?? 'unjudged')}`;
    }),
  );
  return ours.join(', ');
}
