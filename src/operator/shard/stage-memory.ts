/** Which validators have memory for the stages of pipelines. Pure. */
import { parseQuantity } from '../../lib/base/index.ts';
import { driverBytes, stageBytes } from '../../ml/pipeline/index.ts';
import type { Model, ModelShard, ValidatorNode } from '../kinds.ts';

/** Stands for a validator without a memory limit. */
const UNLIMITED = 2 ** 50;

/** The parts of a Demand and of a Place that memory depends on. */
interface Demand {
  readonly name: string;
  readonly group: string;
  readonly replicas: number;
  readonly memory?: number | undefined;
  readonly holders: readonly { readonly node: string; readonly stays: boolean }[];
}
interface Place {
  readonly node: string;
  readonly memory?: number | undefined;
}

/** The memory that the stage of a shard needs; undefined if it is no stage. */
export function stageMemoryOf({ spec: { layers } }: ModelShard, { spec, status }: Model): number | undefined {
  const sizes = status?.pretrained?.base?.sizes;
  return layers && sizes && stageBytes(spec, sizes, layers);
}

/** The memory that a validator needs for the pipelines of its network before it holds any stage. */
export function driverMemoryOf(models: readonly Model[]): number {
  return driverBytes(
    models.flatMap(({ spec, status }) => {
      const sizes = spec.pipeline && status?.pretrained?.base?.sizes;
      return sizes === undefined ? [] : [{ spec, sizes }];
    }),
  );
}

export function memoryLimitOf({ spec }: ValidatorNode): number {
  const limit = spec.resources.limits.memory;
  return limit === undefined ? UNLIMITED : parseQuantity(limit);
}

/** Keeps account of the memory for stages while places are chosen. A holder that is leaving still uses its memory. */
export class StageMemory {
  readonly #places: readonly Place[];
  readonly #stages: readonly Demand[];
  /** By the name of a shard. */
  readonly #holders: Map<string, ReadonlySet<string>>;

  constructor(demands: readonly Demand[], places: readonly Place[]) {
    this.#places = places;
    this.#stages = demands.filter(({ memory }) => memory !== undefined);
    this.#holders = new Map(this.#stages.map(({ name, holders }) => [name, new Set(holders.map(({ node }) => node))]));
  }

  fits(demand: Demand, place: Place): boolean {
    return demand.memory === undefined || demand.memory <= this.#free(place, (other) => other !== demand);
  }

  /** The other stages that a validator runs. They would share its processor. */
  othersOn(demand: Demand, node: string): number {
    return this.#stages.filter((other) => other !== demand && this.#holders.get(other.name)?.has(node)).length;
  }

  add(demand: Demand, nodes: readonly string[]): void {
    const holders = this.#holders.get(demand.name);
    if (holders !== undefined) this.#holders.set(demand.name, new Set([...holders, ...nodes]));
  }

  /** The replicas that a shard may have now. A model answers only with all its stages, so none may take the memory that another needs. */
  replicasOf(demand: Demand): number {
    if (demand.memory === undefined) return demand.replicas;
    const group = this.#stages.filter((one) => one.group === demand.group);
    const largest = Math.max(...group.map(({ memory = 0 }) => memory));
    const slots = this.#places.map((place) => Math.floor(this.#free(place, (one) => !group.includes(one)) / largest));
    const total = slots.reduce((sum, count) => sum + Math.min(group.length, Math.max(0, count)), 0);
    const share = Math.min(demand.replicas, Math.max(1, Math.floor(total / group.length)));
    const present = new Set(this.#places.map(({ node }) => node));
    const hasShare = ({ holders }: Demand) =>
      holders.filter(({ node, stays }) => stays && present.has(node)).length >= share;
    return group.every(hasShare) ? demand.replicas : share;
  }

  #free({ node, memory = UNLIMITED }: Place, counts: (stage: Demand) => boolean): number {
    const there = this.#stages.filter((stage) => counts(stage) && this.#holders.get(stage.name)?.has(node));
    return there.reduce((free, stage) => free - (stage.memory ?? 0), memory);
  }
}
