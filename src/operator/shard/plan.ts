import { type Candidate, place } from './placement.ts';
import { StageMemory } from './stage-memory.ts';

/** A validator that can hold shards. */
export interface Place extends Omit<Candidate, 'domain' | 'holds'> {
  /** Labels of its node. */
  readonly labels: Readonly<Record<string, string>> | undefined;
  /** Bytes that its volume has for shards, including those that it holds already. */
  readonly capacity: number;
  /** Bytes of these that new shards must leave free. */
  readonly reserve: number;
  /** Bytes of memory that it has for the stages of pipelines. Default: enough. */
  readonly memory?: number | undefined;
  /** It can be given new shards. */
  readonly isOpen: boolean;
}

/** A holder in the status of a shard. */
export interface Recorded {
  readonly node: string;
  /** It should keep its copy. If not, it keeps it only until others have one. */
  readonly stays: boolean;
}

/** What one shard needs. */
export interface Demand {
  /** Name of the ModelShard. */
  readonly name: string;
  /** Hash key that determines its holders. */
  readonly key: string;
  /** The shards of a group get places all together or not at all. */
  readonly group: string;
  readonly replicas: number;
  /** Size of one replica for all versions that are kept; 0 while there is no version. */
  readonly bytes: number;
  /** What earlier versions add to a replica. Validators that have room for that too are preferred as new holders. */
  readonly historyBytes?: number;
  /** Only for the stage of a pipeline: the memory that it needs. */
  readonly memory?: number | undefined;
  /** Only for a stage: validators that have much of it already. They come first among those with equally many stages. */
  readonly near?: readonly string[] | undefined;
  /** Topology label over which the copies are spread. */
  readonly spread: string;
  readonly nodeSelector: Readonly<Record<string, string>> | undefined;
  /** Complete replicas that others can fetch now. */
  readonly live: number;
  /** It was fully replicated once. Then it never loses its places for lack of space. */
  readonly isPlaced: boolean;
  /** The operator has just started, so suitable holders are not replaced, and only missing ones are added. */
  readonly isSteady: boolean;
  readonly holders: readonly Recorded[];
}

/** Why a shard has fewer holders than it needs. */
export type Shortage =
  /** There are too few validators. */
  | { readonly of: 'validators'; readonly candidates: number }
  /** Too few validators have memory for its stage. */
  | { readonly of: 'memory'; readonly candidates: number; readonly bytes: number }
  /** There are enough validators, but their volumes are too small. */
  | {
      readonly of: 'room';
      readonly candidates: number;
      /** How many of them have space for it. */
      readonly fitting: number;
      /** Size of one replica for all versions that are kept. */
      readonly bytes: number;
    };

/** Which validators should hold a shard. */
export interface ShardAssignment {
  /** Validators that should hold it, best first. */
  readonly wanted: readonly string[];
  readonly shortage: Shortage | undefined;
  /** Present if it must do with fewer replicas, so that another stage gets their memory. */
  readonly replicas?: number;
  /** False if its whole group has no places for lack of space. */
  readonly isPlaced: boolean;
}

/**
 * Decides which validators should hold each shard of a network. Space is reserved on every volume before a shard is assigned.
 *
 * Invariants (test/unit/operator/shard/plan.test.ts):
 * - No validator is given a shard that it has no space for. The space of existing copies is reserved first.
 * - Shards with the fewest live replicas get space first.
 * - Shards that were never placed get places as a whole group or not at all.
 * - No validator is given a stage that it has no memory for, and stages are spread over validators.
 * - After a plan was carried out, the next plan is the same. Stages may need a few plans to get there.
 * @param demands in the order in which groups get places, the oldest first
 */
export function planShards(demands: readonly Demand[], places: readonly Place[]): ReadonlyMap<string, ShardAssignment> {
  const assignments = new Map<string, ShardAssignment>();
  const isPlaced = new Set(demands.filter((demand) => demand.isPlaced).map(({ group }) => group));
  const ledger = new Ledger(demands, places);
  const urgent = demands.filter(({ group }) => isPlaced.has(group)).toSorted((a, b) => urgency(a) - urgency(b));
  for (const demand of urgent) assignments.set(demand.name, ledger.settle(demand, true));
  const groups = Map.groupBy(
    demands.filter(({ group }) => !isPlaced.has(group)),
    ({ group }) => group,
  );
  for (const parts of groups.values()) {
    const before = ledger.mark();
    const settled = parts.map((demand) => [demand, ledger.settle(demand, false)] as const);
    const full = settled.find(([, { shortage }]) => shortage?.of === 'room')?.[1].shortage;
    if (full === undefined) {
      for (const [{ name }, assignment] of settled) assignments.set(name, assignment);
      continue;
    }
    ledger.back(before);
    for (const [demand] of settled) {
      ledger.forget(demand);
      assignments.set(demand.name, { wanted: [], shortage: full, isPlaced: false });
    }
  }
  return assignments;
}

/** Order of shards: those with the fewest live replicas first, complete ones last. */
const urgency = ({ live, replicas }: Demand): number => (live >= replicas ? Number.POSITIVE_INFINITY : live);

/** Grades below and above those of {@link Place}. */
const FIRST = -1;
const LAST = 10;
/** What each other stage on a validator adds to its grade. Half of it keeps a stage where it is, among validators with equally many. */
const BUSY = 0.001;

/** What a lack of room for earlier versions adds to the grade of a new holder. It is still better than one that has to move. */
const NO_HISTORY = 0.5;

/** Reserved bytes on the volume of each validator. */
interface Reserved {
  /** For copies that should stay. */
  readonly staying: Map<string, number>;
  /** For copies that are deleted once others have one. */
  readonly leaving: Map<string, number>;
}

/** Keeps account of the space on all volumes while places are chosen. */
class Ledger {
  readonly #places: readonly Place[];
  readonly #memory: StageMemory;
  /** What the present holders keep of earlier versions. */
  readonly #history = new Map<string, number>();
  #reserved: Reserved = { staying: new Map(), leaving: new Map() };

  constructor(demands: readonly Demand[], places: readonly Place[]) {
    this.#places = places;
    this.#memory = new StageMemory(demands, places);
    for (const { holders, bytes, historyBytes = 0 } of demands) {
      for (const { node, stays } of holders) if (stays) addBytes(this.#history, node, historyBytes);
      for (const { node, stays } of holders) addBytes(this.#reserved[stays ? 'staying' : 'leaving'], node, bytes);
    }
  }

  mark(): Reserved {
    return { staying: new Map(this.#reserved.staying), leaving: new Map(this.#reserved.leaving) };
  }

  back(to: Reserved): void {
    this.#reserved = to;
  }

  /** Frees the space that was reserved for a shard. */
  forget({ holders, bytes }: Demand): void {
    for (const { node, stays } of holders) addBytes(this.#reserved[stays ? 'staying' : 'leaving'], node, -bytes);
  }

  /** Chooses the validators for one shard, and reserves their space. @param isThere its holders have copies already */
  settle(demand: Demand, isThere: boolean): ShardAssignment {
    const replicas = this.#memory.replicasOf(demand);
    const { key, bytes, spread, nodeSelector, isSteady, holders } = demand;
    const { staying, leaving } = this.#reserved;
    const held = new Set(holders.filter(({ stays }) => stays).map(({ node }) => node));
    const waiting = new Set(holders.filter(({ stays }) => !stays).map(({ node }) => node));
    for (const node of held) addBytes(staying, node, -bytes);
    const selected = this.#places.filter(
      ({ node, labels, isOpen }) => (isOpen || held.has(node)) && isSelected(labels, nodeSelector),
    );
    const allowed = selected.filter((one) => this.#memory.fits(demand, one));
    const fits = ({ node, capacity, reserve }: Place): boolean => {
      if (bytes === 0) return true;
      const free = capacity - (staying.get(node) ?? 0);
      // An existing copy needs no extra reserve. Copies that await deletion still use space, but this shard can reuse its own.
      if (isThere && held.has(node)) return free >= bytes;
      const elsewhere = (leaving.get(node) ?? 0) - (waiting.has(node) ? bytes : 0);
      return free - elsewhere - reserve >= bytes;
    };
    const withSpace = new Set(allowed.filter(fits).map(({ node }) => node));
    const candidates = allowed
      .filter(({ node }) => withSpace.has(node) || held.has(node))
      .map((one): Candidate => {
        const { node, weight, machine, zone, labels, grade } = one;
        const holds = held.has(node);
        const moving = holds ? 0 : demand.near?.includes(node) ? 0.25 : 0.5;
        // A validator whose volume is too small keeps its copy only if nobody else can take it.
        const load = demand.memory === undefined ? 0 : BUSY * (this.#memory.othersOn(demand, node) + moving);
        const tight = holds || this.#hasRoomForHistory(demand, one) ? 0 : NO_HISTORY;
        const asItIs = grade + load + tight + (withSpace.has(node) ? 0 : LAST);
        return {
          ...{ node, weight, machine, zone, holds },
          domain: labels?.[spread],
          grade: isSteady && holds && grade === 0 ? FIRST : asItIs,
        };
      });
    const wanted = place(key, candidates, replicas);
    const chosen = new Set(wanted);
    for (const node of chosen) addBytes(staying, node, bytes);
    for (const node of chosen) if (waiting.has(node)) addBytes(leaving, node, -bytes);
    for (const node of held) if (!chosen.has(node)) addBytes(leaving, node, bytes);
    this.#memory.add(demand, wanted);
    const lacksMemory =
      wanted.length < Math.min(demand.replicas, selected.length) &&
      wanted.length === Math.min(replicas, allowed.length);
    const shortage: Shortage | undefined = lacksMemory
      ? { of: 'memory', candidates: selected.length, bytes: demand.memory ?? 0 }
      : this.#shortage(demand, allowed.length, withSpace, wanted);
    return { wanted, shortage, isPlaced: true, ...(replicas < demand.replicas && { replicas }) };
  }

  #hasRoomForHistory({ bytes, historyBytes = 0 }: Demand, { node, capacity, reserve }: Place): boolean {
    const taken = (this.#reserved.staying.get(node) ?? 0) + (this.#history.get(node) ?? 0);
    return historyBytes === 0 || capacity - taken - reserve >= bytes + historyBytes;
  }

  #shortage(
    { replicas, bytes }: Demand,
    candidates: number,
    withSpace: ReadonlySet<string>,
    wanted: readonly string[],
  ): Shortage | undefined {
    if (wanted.length === replicas && wanted.every((node) => withSpace.has(node))) return undefined;
    if (wanted.length === candidates && wanted.every((node) => withSpace.has(node)))
      return { of: 'validators', candidates };
    return { of: 'room', candidates, fitting: withSpace.size, bytes };
  }
}

function addBytes(to: Map<string, number>, node: string, bytes: number): void {
  to.set(node, (to.get(node) ?? 0) + bytes);
}

const isSelected = (
  labels: Readonly<Record<string, string>> | undefined,
  selector: Readonly<Record<string, string>> | undefined,
): boolean => selector === undefined || Object.entries(selector).every(([label, value]) => labels?.[label] === value);
