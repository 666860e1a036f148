/** onnxruntime does not say which device it has chosen, or what its limits are. Khronos' `vulkaninfo` does. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** A driver whose GPU has failed may never answer. */
const TIMEOUT_MS = 60_000;
const MAX_OUTPUT_BYTES = 2 ** 24;
/** In the order in which WebGPU prefers them. Devices of any other type count as software. */
const GPU_TYPES = ['DISCRETE_GPU', 'INTEGRATED_GPU', 'VIRTUAL_GPU'];
/** Vulkan guarantees this size of an allocation. */
const MIN_BUFFER_BYTES = 2 ** 30;
/** Shaders of WebGPU address a buffer with 32 bits. */
const MAX_BUFFER_BYTES = 2 ** 32 - 1;

export interface VulkanDevice {
  readonly name: string;
  readonly isSoftware: boolean;
  /** Otherwise it uses main memory. */
  readonly hasOwnMemory: boolean;
  /** What is not in use already, if the driver knows that. */
  readonly memoryBytes: number;
  readonly maxBufferBytes: number;
}

/** The device that WebGPU will use. @throws Error with the cause and the fix, if there is none */
export async function findVulkanDevice(): Promise<VulkanDevice> {
  const limits = { timeout: TIMEOUT_MS, killSignal: 'SIGKILL', maxBuffer: MAX_OUTPUT_BYTES } as const;
  const { stdout } = await promisify(execFile)('vulkaninfo', limits).catch(
    (cause: Error & { readonly code?: unknown; readonly stderr?: string }) => {
      if (cause.code === 'ENOENT')
        throw new Error('vulkaninfo is missing. Use the image murmuration-gpu, or install vulkan-tools.', { cause });
      throw noDevice(cause.stderr?.split('\n').find((line) => line.startsWith('ERROR')) ?? 'vulkaninfo has failed');
    },
  );
  return deviceIn(stdout);
}

/** @param text the output of `vulkaninfo` */
export function deviceIn(text: string): VulkanDevice {
  const sections = text.split(/^GPU\d+:$/m).slice(1);
  const rankOf = (section: string): number =>
    GPU_TYPES.findIndex((type) => fieldOf(section, 'deviceType') === `PHYSICAL_DEVICE_TYPE_${type}`);
  // Software comes first: WebGPU falls back to it without a word if a GPU lacks a feature.
  const [section] = sections.toSorted((a, b) => rankOf(a) - rankOf(b));
  if (section === undefined) throw noDevice('vulkaninfo lists none');
  const heaps = section
    .split('memoryHeaps[')
    .filter((heap) => heap.includes('MEMORY_HEAP_DEVICE_LOCAL_BIT'))
    .map((heap) => numberIn(heap, 'budget') || numberIn(heap, 'size'));
  return {
    name: fieldOf(section, 'deviceName') ?? 'unnamed device',
    isSoftware: rankOf(section) < 0,
    hasOwnMemory: rankOf(section) === 0,
    memoryBytes: Math.max(0, ...heaps) || Number.POSITIVE_INFINITY,
    maxBufferBytes: Math.min(numberIn(section, 'maxMemoryAllocationSize') || MIN_BUFFER_BYTES, MAX_BUFFER_BYTES),
  };
}

const fieldOf = (text: string, name: string): string | undefined =>
  new RegExp(`^\\t+${name} += (.*)`, 'm').exec(text)?.[1];

const numberIn = (text: string, name: string): number => Number(fieldOf(text, name)?.split(' ')[0]) || 0;

const noDevice = (why: string): Error =>
  new Error(
    `Vulkan finds no device (${why}). Request a GPU in spec.resources.gpu, on a node whose driver has the libraries for Vulkan.`,
  );
