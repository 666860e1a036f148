import { createRequire } from 'node:module';
import { uninterrupted } from '../../../lib/threads/index.ts';

export interface NativeTensor {
  readonly type: 'float32' | 'float16' | 'int32' | 'uint8';
  readonly dims: readonly number[];
  /** Only in main memory. */
  readonly data: Float32Array | Uint16Array | Int32Array | Uint8Array;
  readonly location: 'cpu' | 'gpu-buffer';
  dispose?(): void;
}

export interface NativeSession {
  loadModel(model: ArrayBufferLike, offset: number, length: number, options: object): Promise<void>;
  run(
    feeds: Record<string, NativeTensor>,
    fetches: Record<string, null>,
    options: object,
  ): Record<string, NativeTensor & { readonly data: Float32Array }>;
  dispose(): void;
}

/** The addon of onnxruntime-node. Its public API wraps the same blocking call in a promise, which synchronous training cannot use. */
export interface Addon {
  readonly binding: { readonly InferenceSession: new () => NativeSession };
  initOrt(): void;
}

/** @throws the error of `require` if onnxruntime is not installed, or has no library for this machine */
export function loadAddon(): Addon {
  // The library reads this when it is loaded. For a worker, startWorker has set it.
  process.env.ORT_DISABLE_TELEMETRY = '1';
  const addon = uninterrupted(() => createRequire(import.meta.url)('onnxruntime-node/dist/binding.js') as Addon);
  uninterrupted(addon.initOrt);
  return addon;
}

/** A tensor in main memory. */
export function hostTensor(
  dims: readonly number[],
  data: Float32Array | Float16Array | Int32Array | Uint8Array,
): NativeTensor {
  // The addon reads a Float16Array as if it had no bytes. So it gets the same memory as a Uint16Array.
  if (data instanceof Float16Array)
    return { type: 'float16', dims, data: new Uint16Array(data.buffer, data.byteOffset, data.length), location: 'cpu' };
  const integers = data instanceof Int32Array ? 'int32' : 'uint8';
  return { type: data instanceof Float32Array ? 'float32' : integers, dims, data, location: 'cpu' };
}
