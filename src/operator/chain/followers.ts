import { once } from 'node:events';
import type { ChainSpec } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { type Existing, keyOf, keyText, type ObjectKey, Wakeups } from '../../lib/kube/index.ts';
import { type Call, deploymentOf } from '../../market/chain/index.ts';
import type { Dependencies } from '../context/dependencies.ts';
import type { Network } from '../kinds.ts';
import { ChainFollower, type Duties, type Followed, type FollowerTools, type Round } from './follower.ts';

export interface ChainDependencies extends Dependencies {
  readonly chains: ChainFollowers;
}

export interface FeatureCalls {
  readonly calls: readonly Call[];
  /** Tokens of the gas account that bonds must leave there. */
  readonly reserved: bigint;
  /** Whether somebody would lose pay if the operator left the deployment now. */
  readonly isOwing?: boolean;
}

interface Running {
  readonly network: Existing<Network>;
  readonly follower: ChainFollower;
  readonly stop: AbortController;
  readonly stopped: Promise<void>;
}

/** The followers of all Networks that name a chain. They run only while this operator leads. */
export class ChainFollowers {
  /** Gives the key of a Network whenever its follower has seen a change. */
  readonly changes = new Wakeups();
  /** The same, unless only the block, the balance or a problem has changed. */
  readonly news = new Wakeups();
  /** The calls of other features, in each round of a deployment that is in use. */
  readonly callers: ((network: ObjectKey, round: Round, spec: ChainSpec) => Promise<FeatureCalls>)[] = [];
  readonly #options: FollowerTools;
  /** By `namespace/network`. */
  readonly #running = new Map<string, Running>();
  #term: AbortSignal | undefined;

  constructor(options: FollowerTools) {
    this.#options = options;
  }

  /** Allows followers until the term as leader ends. */
  async run(term: AbortSignal): Promise<void> {
    this.#term = term;
    if (!term.aborted) await once(term, 'abort');
    this.#running.clear();
  }

  /** Follows the chain that a Network names, or stops if it names none. Does not wait. */
  follow(network: Existing<Network>, duties: () => Duties): void {
    const key = keyOf(network);
    const { chain: spec } = network.spec;
    const last = this.#running.get(keyText(key));
    const isSame = last?.network.metadata.uid === network.metadata.uid;
    if (isSame && deepEqual(last?.network.spec.chain, spec)) return;
    const known = isSame && spec && deepEqual(last?.follower.state.deployment, deploymentOf(spec));
    if (known) this.#end(key);
    else this.stop(key);
    if (spec === undefined || this.#term === undefined || this.#term.aborted) return;
    const { log } = this.#options;
    const stop = new AbortController();
    const follower = new ChainFollower({
      ...{ ...this.#options, network, spec, duties: duties() },
      log: log.child({ network: keyText(key) }),
      known: known ? last?.follower.state : undefined,
      signal: AbortSignal.any([stop.signal, this.#term]),
      onChange: (before, next) => {
        if (!deepEqual(before, next)) this.changes.wake(key);
        if (!deepEqual(factsOf(before), factsOf(next))) this.news.wake(key);
      },
    });
    // Two senders must not use one journal at the same time.
    const stopped = (last?.stopped ?? Promise.resolve()).then(() => follower.run());
    this.#running.set(keyText(key), { network, follower, stop, stopped });
  }

  /** Leaves a deployment, with a warning if bonds stay behind. */
  stop(key: ObjectKey): void {
    const last = this.#running.get(keyText(key));
    const jobs = last?.follower.state.bonds?.jobs ?? [];
    if (last !== undefined && jobs.length > 0) {
      const note = `The operator no longer follows the deployment in which we have bonds for the jobs ${jobs.slice(0, 20).join(', ')}. To keep them, restore spec.chain within a period.`;
      this.#options.events.record(last.network, {
        type: 'Warning',
        reason: 'BondsLeftBehind',
        action: 'Observe',
        note,
      });
      this.#options.log.warn({ network: keyText(key) }, note);
    }
    this.#end(key);
  }

  #end(key: ObjectKey): void {
    const last = this.#running.get(keyText(key));
    if (last === undefined) return;
    last.stop.abort();
    this.#running.delete(keyText(key));
    this.changes.wake(key);
    this.news.wake(key);
  }

  /** @param network `namespace/network` */
  stateOf(network: string): Followed | undefined {
    return this.#running.get(network)?.follower.state;
  }
}

const factsOf = ({ view, earnings, accused }: Followed): unknown => [
  view && { ...view, block: undefined },
  earnings,
  accused,
];
