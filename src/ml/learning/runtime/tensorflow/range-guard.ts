import type { Tensor } from '@tensorflow/tfjs-core';
import { f32x4, i32, loadElementwise, local, type WasmMemory as Memory, VECTOR, v128 } from '../../../simd/index.ts';
import type { Backend } from './backend.ts';
import type { Numbers, WasmMemory } from './kernel-types.ts';

/** 2^50, about 1e15. Sums of up to 2^27 products of two smaller numbers do not overflow float32. */
const MAX_MAGNITUDE = 1_125_899_906_842_624;
/** For fewer values, a plain loop is faster than calling the kernel. */
const MIN_VECTORIZED = 64;
const FLOAT_BYTES = Float32Array.BYTES_PER_ELEMENT;

/** These only move numbers. */
const UNCHECKED = new Set(['Reshape', 'Identity', 'Transpose', 'Slice', 'SplitV', 'Unpack', 'Pack', 'Concat', 'PadV2']);

interface WasmBackend extends WasmMemory {
  readonly wasm: { readonly asm: { readonly memory: Memory }; _malloc(bytes: number): number };
}

/** Whether all values are in range. They must be in the memory of the backend. */
type Scan = (values: Numbers) => boolean;

const scans = new WeakMap<WasmBackend, Scan>();

/**
 * Runs a computation on the backend `wasm`, and checks the input of each kernel. The sign of a new NaN depends on the processor, and
 * some kernels show it: ReLU turns NaN into 0 on x64, but keeps it on arm64. The first number that is out of range is so on every
 * processor, and no NaN arises inside a product of matrices before that. Requires WebAssembly SIMD.
 * @returns undefined if a number was too large or NaN
 */
export function withinRange<T>({ core }: Backend, compute: () => T): T | undefined {
  const engine = core.engine();
  const backend = core.backend() as unknown as WasmBackend;
  const scan = scans.get(backend) ?? loadScan(backend);
  scans.set(backend, scan);
  const checked = new Set<object>();
  let isWithin = true;
  const check = (input: Tensor | null | undefined): void => {
    if (input?.dtype !== 'float32' || checked.has(input.dataId)) return;
    checked.add(input.dataId);
    isWithin &&= scan(backend.typedArrayFromHeap(input));
  };
  const { runKernel } = engine;
  engine.runKernel = (name, inputs, attributes) => {
    if (!UNCHECKED.has(name)) for (const input of Object.values(inputs)) check(input);
    return runKernel.call(engine, name, inputs, attributes) as never;
  };
  try {
    const result = compute();
    return isWithin ? result : undefined;
  } finally {
    engine.runKernel = runKernel;
  }
}

function loadScan({ wasm }: WasmBackend): Scan {
  const result = wasm._malloc(VECTOR * FLOAT_BYTES);
  const findOutside = loadElementwise(wasm.asm.memory, {
    arrays: 1,
    scalars: 0,
    variables: 1,
    body: ([values = []], _, [outside = 0]) => {
      const inside = f32x4.gt(f32x4.const(MAX_MAGNITUDE), f32x4.abs(v128.load(values, 0)));
      return [
        ...local.set(outside, v128.or(local.get(outside), v128.andnot(v128.const(0xff), inside))),
        ...v128.store(i32.const(0), result, local.get(outside)),
      ];
    },
  });
  return (values) => {
    const { length, buffer, byteOffset } = values;
    const inVectors = length < MIN_VECTORIZED ? 0 : length - (length % VECTOR);
    for (let i = inVectors; i < length; i++) if (!(Math.abs(values[i] as number) < MAX_MAGNITUDE)) return false;
    if (inVectors === 0) return true;
    findOutside([byteOffset / FLOAT_BYTES], inVectors);
    return new Int32Array(buffer, result, VECTOR).every((lane) => lane === 0);
  };
}
