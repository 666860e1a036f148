/** All controllers over a cluster in memory, with a finished Model whose chunks only running validators can pass on. */
import { findCondition } from '../../../../src/api/index.ts';
import { mergePatch } from '../../../../src/embedded/fields/index.ts';
import { fleetOf, type Loose, nodeOf } from '../cluster.ts';
import { Replay } from '../crash/replay.ts';

export const SLEEP = { sleep: { afterSeconds: 5 } };
export const SUSPEND = { suspend: true };
export const HOUR_MS = 3_600_000;

export class RestingNetwork extends Replay {
  /** The fleet `flock`, which has rested for an hour. */
  static of(rest: object, { replicas = 2, copies = 1 } = {}): RestingNetwork {
    const network = new RestingNetwork();
    const data = { source: { builtin: 'digits' }, classes: 10 };
    const serving = { scaleToZero: {}, validatorSelector: { 'murmuration.dev/fleet': 'flock' } };
    const spec = { data, suspend: true, serving, shards: { count: 1, replicas: copies } };
    network.cluster.put({ ...nodeOf('digits', spec), kind: 'Model' });
    network.cluster.put(fleetOf('flock', { replicas }));
    network.run().change('ValidatorFleet', 'flock', rest).run();
    network.cluster.now += HOUR_MS;
    return network;
  }

  /** One pass of each controller, kubelet and validator. @param pending pods that do not start */
  round(pending: readonly string[] = []): void {
    for (const key of this.operator.keys(this.cluster)) this.pass(key);
    for (const name of this.pods) if (!pending.includes(name)) this.cluster.kubelet(name);
    this.cluster.collectGarbage();
    this.flock.look();
    this.cluster.now += 2000;
  }

  /** Until nothing has changed for longer than a fleet takes to fall asleep. */
  run(pending: readonly string[] = []): this {
    for (let [round, still] = [0, 0]; still < 4; round++) {
      if (round === 200) throw new Error('the network does not come to rest');
      const { revision } = this.cluster;
      this.round(pending);
      still = revision === this.cluster.revision ? still + 1 : 0;
    }
    return this;
  }

  change(kind: string, name: string, spec: object): this {
    this.cluster.put(mergePatch(this.cluster.get(kind, name), { spec }) as Loose);
    return this;
  }

  node(name: string): Loose {
    return this.cluster.get<Loose>('ValidatorNode', name)!;
  }

  reason(name: string, type: string): string | undefined {
    return findCondition(this.node(name), type)?.reason;
  }

  get pods(): readonly string[] {
    return this.#names('Pod');
  }

  get nodes(): readonly string[] {
    return this.#names('ValidatorNode');
  }

  /** The validators whose volumes have the version. */
  get keepers(): readonly string[] {
    return this.nodes.filter((name) => this.flock.volumes.bitmap('digits', name).some(Boolean));
  }

  #names(kind: string): readonly string[] {
    return this.cluster
      .list(kind)
      .map(({ metadata }) => metadata.name)
      .sort();
  }
}
