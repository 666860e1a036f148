import { type DeviceTensor, isOnDevice, type Tensor } from '../../graph/index.ts';
import { cacheNames, type Heads } from './attention.ts';
import type { FedCache } from './key-value-cache.ts';
import { tokenBytes } from './steps/page-pool.ts';

/** Like KeyValueCache, but on a device. Its tensors never change: each step replaces them by longer ones. */
export class DeviceCache implements FedCache {
  readonly #heads: Heads;
  readonly #layers: readonly number[];
  /** The axis of the tokens, by the name of the input. */
  readonly #axes = new Map<string, number>();
  readonly #tensors = new Map<string, DeviceTensor>();
  #length = 0;

  constructor(heads: Heads, layers: readonly number[]) {
    this.#heads = heads;
    this.#layers = layers;
    for (const { keys, values } of layers.map(cacheNames)) this.#axes.set(keys, 3).set(values, 2);
  }

  get length(): number {
    return this.#length;
  }

  get slots(): number {
    return this.#length;
  }

  get bytes(): number {
    return this.bytesFor(this.#length);
  }

  bytesFor(tokens: number): number {
    return tokens * tokenBytes(this.#heads, this.#layers.length);
  }

  truncate(tokens: number): void {
    if (tokens < this.#length) this.#copyFrom(this, tokens);
  }

  fork(tokens: number): DeviceCache {
    const copy = new DeviceCache(this.#heads, this.#layers);
    copy.#copyFrom(this, Math.min(tokens, this.#length));
    return copy;
  }

  free(): void {
    for (const tensor of this.#tensors.values()) tensor.free();
    this.#tensors.clear();
    this.#length = 0;
  }

  feeds(): Readonly<Record<string, Tensor>> {
    const { keys, size } = this.#heads;
    const empty = (axis: number): Tensor => ({ shape: [1, keys, size, size].with(axis, 0), data: new Float32Array(0) });
    return Object.fromEntries([...this.#axes].map(([name, axis]) => [name, this.#tensors.get(name) ?? empty(axis)]));
  }

  /** @param outputs the keys and values of all tokens, of which `tokens` are new */
  append(outputs: Readonly<Record<string, Tensor>>, tokens: number): void {
    for (const name of this.#axes.keys()) this.#replace(name, outputs[name]);
    this.#length += tokens;
  }

  #copyFrom(source: DeviceCache, tokens: number): void {
    if (tokens === 0) {
      this.free();
      return;
    }
    try {
      for (const [name, axis] of this.#axes) this.#replace(name, source.#tensors.get(name)?.prefix(axis, tokens));
      this.#length = tokens;
    } catch (error) {
      this.free();
      throw error;
    }
  }

  #replace(name: string, tensor: Tensor | undefined): void {
    if (!isOnDevice(tensor)) throw new TypeError(`${name} is not on the device`);
    this.#tensors.get(name)?.free();
    this.#tensors.set(name, tensor);
  }
}
