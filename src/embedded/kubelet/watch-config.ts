/** Reads ConfigMaps and Secrets for pods, and reports their changes. */

import type { Clock } from '../dependencies.ts';
import type { KubeObject } from '../json.ts';
import { asRecord } from '../json.ts';
import type { Objects } from '../objects.ts';
import type { Kinds } from './kinds.ts';
import type { Config } from './pod/environment.ts';

/** Interval at which missing objects are looked up again, ms. */
const RETRY_MS = 10_000;

export class ConfigReader {
  readonly #objects: Objects;
  readonly #kinds: Kinds;
  readonly #clock: Clock;
  readonly #waiting = new Map<string, Set<() => void>>();

  constructor(objects: Objects, kinds: Kinds, clock: Clock) {
    this.#objects = objects;
    this.#kinds = kinds;
    this.#clock = clock;
  }

  /** Starts watching. Returns a function that stops it. */
  start(): () => void {
    const { secrets, configMaps, claims } = this.#kinds;
    const ends = [secrets, configMaps, claims].map((kind) =>
      this.#objects.follow(kind, ({ object }) => this.#wake(object.metadata.namespace ?? '')),
    );
    return () => {
      for (const end of ends) end();
    };
  }

  of(namespace: string): Config {
    const { secrets, configMaps } = this.#kinds;
    return {
      secret: (name) => dataOf(this.#objects.find(secrets, { namespace, name }), 'base64', 'stringData', 'utf8'),
      configMap: (name) => dataOf(this.#objects.find(configMaps, { namespace, name }), 'utf8', 'binaryData', 'base64'),
    };
  }

  /** Resolves when a ConfigMap or Secret of the namespace changed or the signal is aborted; with `again`, also after a while. */
  changed(namespace: string, signal: AbortSignal, again: boolean): Promise<void> {
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const waiters = this.#waiting.get(namespace) ?? new Set();
      this.#waiting.set(namespace, waiters);
      const done = (): void => {
        waiters.delete(done);
        cancel?.();
        signal.removeEventListener('abort', done);
        resolve();
      };
      const cancel = again ? this.#clock.after(RETRY_MS, done) : undefined;
      waiters.add(done);
      signal.addEventListener('abort', done);
    });
  }

  #wake(namespace: string): void {
    for (const done of [...(this.#waiting.get(namespace) ?? [])]) done();
  }
}

function dataOf(
  object: KubeObject | undefined,
  encoding: 'base64' | 'utf8',
  other: string,
  otherEncoding: 'base64' | 'utf8',
): ReadonlyMap<string, Buffer> | undefined {
  if (object === undefined) return undefined;
  const read = (data: unknown, as: 'base64' | 'utf8'): readonly (readonly [string, Buffer])[] =>
    Object.entries(asRecord(data)).map(([key, value]) => [key, Buffer.from(String(value), as)]);
  return new Map([...read(object.data, encoding), ...read(object[other], otherEncoding)]);
}
