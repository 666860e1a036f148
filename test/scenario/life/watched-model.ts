/** A Model in an embedded cluster, as kubectl shows it. */

import { equal, match } from 'node:assert/strict';
import { serviceName } from '../../../src/api/index.ts';
import { type Random, seeded } from '../../../src/lib/base/index.ts';
import { type Existing, Pod, Service } from '../../../src/lib/kube/index.ts';
import { Model } from '../../../src/operator/kinds.ts';
import { condition, type End, eventually, type Home } from '../cluster.ts';
import { beginRest, endRest, type FleetState } from './rest.ts';

export abstract class WatchedModel {
  readonly home: Home;
  readonly random: Random;
  /** The state in which the next {@link act} or {@link command} finds the fleets. */
  state: FleetState = 'awake';
  /** How often the fleets were brought to rest. Requests may fail at these times. */
  rests = 0;
  /** Clients pause meanwhile, since requests keep a fleet awake. */
  isComingToRest = false;
  /** Whether the Model never stops training. */
  abstract readonly isEndless: boolean;

  constructor(home: Home, seed: number) {
    this.home = home;
    this.random = seeded(seed);
  }

  abstract get name(): string;

  /** Makes a change, and waits for its outcome. Sleeping fleets must wake for that by themselves, and suspended ones are resumed. */
  async act<T>(change: () => Promise<T>, outcome?: () => Promise<unknown>): Promise<T> {
    const { state, home } = this;
    this.state = 'awake';
    if (state !== 'awake') {
      this.rests++;
      this.isComingToRest = true;
      await beginRest(home, state, this.isEndless);
      this.isComingToRest = false;
    }
    const result = await change();
    if (state === 'suspended') await endRest(home);
    await outcome?.();
    if (state === 'asleep') await endRest(home);
    return result;
  }

  /** Runs `murmur`. If it fails while the fleets are suspended, it must name that as the cause, and is repeated once they run. */
  async command(...words: readonly string[]): Promise<End> {
    const { state } = this;
    const end = await this.act(() => this.home.murmur(...words));
    if (state !== 'suspended') return end;
    await this.ready();
    if (end.code === 0) return end;
    match(end.err, /suspended/);
    return this.home.murmur(...words);
  }

  /** Like {@link command}, but fails if the command fails. */
  async done(...words: readonly string[]): Promise<void> {
    const { code, err } = await this.command(...words);
    equal(code, 0, err);
  }

  /** Does what a step needs first, with fleets that are awake. */
  async prepare(work: () => Promise<unknown>): Promise<void> {
    const { state } = this;
    this.state = 'awake';
    await work();
    this.state = state;
  }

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

  /** A fleet at rest has none. */
  async deletePod(name: string, gracePeriodSeconds: number): Promise<void> {
    if (await this.home.find(Pod, name))
      await this.home.client.delete(Pod, { namespace: 'default', name }, { gracePeriodSeconds });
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
