/** A Model in an embedded cluster, as kubectl shows it. */
import { serviceName } from '../../../src/api/index.ts';
import { type Random, seeded } from '../../../src/lib/base/index.ts';
import { type Existing, Pod, Service } from '../../../src/lib/kube/index.ts';
import { Model } from '../../../src/operator/kinds.ts';
import { condition, eventually, type Home } from '../cluster.ts';

export abstract class WatchedModel {
  readonly home: Home;
  readonly random: Random;

  constructor(home: Home, seed: number) {
    this.home = home;
    this.random = seeded(seed);
  }

  abstract get name(): string;

  oneOf<T>(all: readonly T[]): T {
    return all[Math.floor(this.random() * all.length)]!;
  }

  model(): Promise<Existing<Model>> {
    return this.home.client.get(Model, { namespace: 'default', name: this.name });
  }

  /** Waits until `look` finds something in the status of the present spec. */
  until<T>(what: string, look: (status: NonNullable<Model['status']>) => T | undefined | false): Promise<T> {
    return eventually(what, 120, async () => {
      const { metadata, status } = await this.model();
      const seen = status !== undefined && status.observedGeneration === metadata.generation && look(status);
      if (seen === undefined || seen === false) throw new Error(JSON.stringify(status?.conditions));
      return seen;
    });
  }

  /** Like `kubectl wait --for=condition=Ready`. */
  async ready(): Promise<void> {
    await this.until('the Model to be Ready', (status) => condition({ status }, 'Ready').status === 'True');
  }

  /** The pods to which the Model's Service sends requests. */
  async endpoints(): Promise<readonly Existing<Pod>[]> {
    const service = await this.home.find(Service, serviceName(this.name));
    const { items } = await this.home.client.list(Pod, { namespace: 'default' });
    return items.filter(
      (pod) =>
        Object.entries(service!.spec!.selector!).every(([key, value]) => pod.metadata.labels?.[key] === value) &&
        pod.metadata.deletionTimestamp === undefined &&
        condition(pod, 'Ready').status === 'True',
    );
  }
}
