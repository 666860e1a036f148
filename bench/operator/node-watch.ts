import { findCondition, NODE_CONDITIONS } from '../../src/api/index.ts';
import { silent, systemClock } from '../../src/lib/base/index.ts';
import { type Client, type Delta, type Existing, Reflector } from '../../src/lib/kube/index.ts';
import { ValidatorNode } from '../../src/operator/kinds.ts';

/** Watches the ValidatorNodes of a namespace. */
export class NodeWatch {
  readonly #stop = new AbortController();
  readonly #ended: Promise<void>;
  readonly #ready = new Set<string>();
  readonly #listeners = new Set<(node: Existing<ValidatorNode>) => void>();

  constructor(client: Client, namespace: string) {
    const see = (node: Existing<ValidatorNode>): void => {
      if (findCondition(node, NODE_CONDITIONS.PodReady)?.status === 'True') this.#ready.add(node.metadata.name);
      else this.#ready.delete(node.metadata.name);
      for (const listener of this.#listeners) listener(node);
    };
    this.#ended = new Reflector<ValidatorNode>({
      client,
      kind: ValidatorNode,
      namespace,
      clock: systemClock,
      random: Math.random,
      log: silent,
      onDelta: (delta: Delta<ValidatorNode>) => {
        if (delta.type === 'replaced') delta.objects.forEach(see);
        else if (delta.type === 'applied') see(delta.object);
      },
    }).run(this.#stop.signal);
  }

  /** Number of validators whose pods are ready according to their status. */
  get ready(): number {
    return this.#ready.size;
  }

  /** Calls `listener` for each change. Returns a function that stops it. */
  onNode(listener: (node: Existing<ValidatorNode>) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Waits until `count` validators are ready. @returns the time, ms on the monotonic clock */
  async untilReady(count: number, withinMs: number): Promise<number> {
    if (this.#ready.size >= count) return performance.now();
    return this.#until(
      `${count} validators are ready`,
      withinMs,
      () => this.#ready.size >= count,
      () => `${this.#ready.size} are`,
    );
  }

  /** Waits for a validator that passes the check. @returns the time, ms on the monotonic clock */
  untilNode(what: string, withinMs: number, check: (node: Existing<ValidatorNode>) => boolean): Promise<number> {
    return this.#until(what, withinMs, check, () => 'it is not');
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#ended;
  }

  #until(
    what: string,
    withinMs: number,
    check: (node: Existing<ValidatorNode>) => boolean,
    instead: () => string,
  ): Promise<number> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        undo();
        reject(new Error(`waited ${withinMs / 1000} s in vain until ${what}: ${instead()}`));
      }, withinMs);
      const undo = this.onNode((node) => {
        if (!check(node)) return;
        clearTimeout(timer);
        undo();
        resolve(performance.now());
      });
    });
  }
}
