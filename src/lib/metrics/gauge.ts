import { Gauge, type Registry } from 'prom-client';

/** What a gauge is called, and what it means. */
export interface GaugeOptions<L extends string> {
  readonly name: string;
  readonly help: string;
  readonly labels?: readonly L[];
  /** Name in earlier releases, under which the same values can still be read. */
  readonly formerly?: string;
}

/** Adds a gauge to the registry, also under its earlier name if it had one. */
export function gauge<L extends string = never>(
  registry: Registry,
  { name, help, labels = [], formerly }: GaugeOptions<L>,
): Gauge<L> {
  const made = new Gauge<L>({ name, help, labelNames: [...labels], registers: [registry] });
  if (formerly !== undefined) registry.registerMetric(new FormerName(formerly, made, name));
  return made;
}

/** The values of another gauge under its earlier name. */
class FormerName<L extends string> extends Gauge<L> {
  readonly #present: Gauge<L>;
  readonly #descriptor: { readonly name: string; readonly help: string };

  constructor(name: string, present: Gauge<L>, presentName: string) {
    const descriptor = { name, help: `Deprecated: use ${presentName}, which has the same values.` };
    super({ ...descriptor, registers: [] });
    this.#present = present;
    this.#descriptor = descriptor;
  }

  override async get(): ReturnType<Gauge<L>['get']> {
    return { ...(await this.#present.get()), ...this.#descriptor };
  }
}
