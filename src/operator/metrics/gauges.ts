import type { Gauge, Registry } from 'prom-client';
import { type GaugeOptions, gauge, InfoMetric } from '../../lib/metrics/index.ts';

/** The gauges of the operator. They describe objects, so only the leader may export values. */
export class Gauges {
  readonly #registry: Registry;
  readonly #all: Gauge[] = [];

  constructor(registry: Registry) {
    this.#registry = registry;
  }

  add<L extends string>(options: GaugeOptions<L>): Gauge<L> {
    const made = gauge(this.#registry, options);
    this.#all.push(made);
    return made;
  }

  /** A function that adds gauges with these labels. */
  with<L extends string>(labels: readonly L[]): (name: string, help: string, formerly?: string) => Gauge<L> {
    return (name, help, formerly) => this.add({ name, help, labels, ...(formerly === undefined ? {} : { formerly }) });
  }

  /** Adds an info metric, see {@link InfoMetric}. */
  facts<Owner extends string, Fact extends string>(
    { name, help }: Pick<GaugeOptions<never>, 'name' | 'help'>,
    owner: readonly Owner[],
    fact: readonly Fact[],
  ): InfoMetric<Owner, Fact> {
    return new InfoMetric(this.add({ name, help, labels: [...owner, ...fact] }));
  }

  /** Removes all series. */
  reset(): void {
    for (const one of this.#all) one.reset();
  }
}

/** Sets a gauge, or removes its series if there is no value. */
export function set<L extends string>(to: Gauge<L>, labels: Record<L, string>, value: number | undefined): void {
  if (value === undefined) to.remove(labels);
  else to.set(labels, value);
}

/** Adds a series to those of an object, unless it has no value. */
export type Show = <L extends string>(to: Gauge<L>, labels: Record<L, string>, value: number | undefined) => void;

/** Remembers which series belong to each object, for objects whose labels come and go. */
export class SeriesSets {
  readonly #removers = new Map<string, (() => void)[]>();

  /** Removes the series of an object. */
  replace(key: string): Show {
    for (const remove of this.#removers.get(key) ?? []) remove();
    this.#removers.delete(key);
    const removers: (() => void)[] = [];
    return (to, labels, value) => {
      if (value === undefined) return;
      to.set(labels, value);
      removers.push(() => to.remove(labels));
      this.#removers.set(key, removers);
    };
  }
}
