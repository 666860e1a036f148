import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { ExecutorLimitError } from '../graph.ts';
import type { ExternalTensor } from '../onnx-protobuf.ts';
import { hostTensor, type NativeTensor } from '../onnxruntime/addon.ts';
import { ROOT } from '../onnxruntime/onnx-model.ts';
import type { Context } from './context.ts';
import type { VulkanDevice } from './vulkan.ts';

const MIB = 2 ** 20;
/** Weights may take this share of a device. The rest is for activations, and for buffers whose size is rounded up. */
const WEIGHTS_SHARE = 0.8;
/** Node reads less than 2 GiB in a call. */
const READ_BYTES = 2 ** 30;

interface Entry {
  readonly native: NativeTensor;
  readonly bytes: number;
  users: number;
}

const keyOf = ({ location, offset, type, shape }: ExternalTensor): string => `${type} ${shape} ${offset} ${location}`;

/** The matrices on a device. Each is there once, however many sessions read it. */
export class DeviceWeights {
  readonly #context: Context;
  readonly #device: VulkanDevice;
  readonly #entries = new Map<string, Entry>();
  #bytes = 0;

  constructor(context: Context, device: VulkanDevice) {
    this.#context = context;
    this.#device = device;
  }

  get freeBytes(): number {
    return WEIGHTS_SHARE * this.#device.memoryBytes - this.#bytes;
  }

  /** Uploads what is missing, and keeps all until `release`. @returns the feeds of a session @throws ExecutorLimitError */
  async acquire(matrices: readonly ExternalTensor[]): Promise<Readonly<Record<string, NativeTensor>>> {
    this.#checkRoom(matrices.filter((matrix) => !this.#entries.has(keyOf(matrix))));
    const feeds: Record<string, NativeTensor> = {};
    try {
      for (const matrix of matrices) {
        const entry = this.#entries.get(keyOf(matrix)) ?? this.#add(matrix, await read(matrix));
        entry.users += 1;
        feeds[matrix.name] = entry.native;
      }
      return feeds;
    } catch (error) {
      this.release(matrices.filter(({ name }) => name in feeds));
      throw error;
    }
  }

  release(matrices: readonly ExternalTensor[]): void {
    for (const key of matrices.map(keyOf)) {
      const entry = this.#entries.get(key);
      if (entry === undefined || --entry.users > 0) continue;
      this.#entries.delete(key);
      this.#bytes -= entry.bytes;
      this.#context.free(entry.native);
    }
  }

  #add(matrix: ExternalTensor, buffer: ArrayBuffer): Entry {
    // Another load may have read it meanwhile.
    const known = this.#entries.get(keyOf(matrix));
    if (known !== undefined) return known;
    const data = matrix.type === 'uint8' ? new Uint8Array(buffer) : new Float32Array(buffer);
    const entry = { native: this.#context.upload(hostTensor(matrix.shape, data)), bytes: matrix.length, users: 0 };
    // This frees it now, so that main memory has one matrix at a time.
    buffer.transfer(0);
    this.#entries.set(keyOf(matrix), entry);
    this.#bytes += entry.bytes;
    return entry;
  }

  #checkRoom(missing: readonly ExternalTensor[]): void {
    const { name, maxBufferBytes } = this.#device;
    const tooLarge = (what: string, bytes: number, limit: number, fix: string): Error =>
      new ExecutorLimitError(
        'memory',
        `${what} ${Math.ceil(bytes / MIB)}Mi, but the GPU (${name}) has ${Math.floor(limit / MIB)}Mi for that. ${fix}`,
      );
    const oversized = missing.find(({ length }) => length > maxBufferBytes);
    if (oversized !== undefined) {
      const fix = 'Use quantize, or set spec.backend of the validators to cpu.';
      throw tooLarge('One matrix of the model needs a buffer of', oversized.length, maxBufferBytes, fix);
    }
    const bytes = missing.reduce((sum, { length }) => sum + length, 0);
    if (bytes > this.freeBytes)
      throw tooLarge('The weights need', bytes, this.freeBytes, 'Use quantize, more stages or a larger GPU.');
  }
}

async function read({ name, location, offset, length }: ExternalTensor): Promise<ArrayBuffer> {
  await using file = await open(join(ROOT, location));
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length; ) {
    const { bytesRead } = await file.read(bytes, at, Math.min(length - at, READ_BYTES), offset + at);
    if (bytesRead === 0) throw new RangeError(`${location} ends inside the tensor ${name}`);
    at += bytesRead;
  }
  return bytes.buffer;
}
