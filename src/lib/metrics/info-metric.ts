import type { Gauge } from 'prom-client';

/**
 * A Prometheus info metric: each fact about an object, such as a release or a reason, is a series with the value 1 and the text as a label. If a fact
 * changes, its old series is removed.
 */
export class InfoMetric<Owner extends string, Fact extends string> {
  readonly #gauge: Gauge<Owner | Fact>;
  readonly #shown = new Map<string, readonly Record<Owner | Fact, string>[]>();

  constructor(gauge: Gauge<Owner | Fact>) {
    this.#gauge = gauge;
  }

  /** Replaces all facts about one object. */
  set(owner: Readonly<Record<Owner, string>>, facts: readonly Readonly<Record<Fact, string>>[]): void {
    const key = JSON.stringify(owner);
    for (const labels of this.#shown.get(key) ?? []) this.#gauge.remove(labels);
    const next = facts.map((fact) => ({ ...owner, ...fact }) as Record<Owner | Fact, string>);
    for (const labels of next) this.#gauge.set(labels, 1);
    if (next.length === 0) this.#shown.delete(key);
    else this.#shown.set(key, next);
  }
}
