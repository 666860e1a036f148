import { describe, expect, it } from 'vitest';
import { deviceIn } from '../../../../src/ml/graph/webgpu/vulkan.ts';
import { reportedBackend, webGpuModeOf } from '../../../../src/ml/learning/runtime/gpu-state.ts';

/** In the layout of vulkaninfo, with invented values. */
const listed = (...types: string[]): string =>
  types
    .map(
      (type, at) => `GPU${at}:
\tdeviceType        = PHYSICAL_DEVICE_TYPE_${type}
\tdeviceName        = card ${at}
\tmaxMemoryAllocationSize = 0xffffffffffffffff
\tmemoryHeaps[0]:
\t\tsize   = 800 (0x320)
\t\tbudget = 700 (0x2bc)
\t\t\tMEMORY_HEAP_DEVICE_LOCAL_BIT
\tmemoryHeaps[1]:
\t\tsize   = 6400 (0x1900)
`,
    )
    .join('');

describe('the device of Vulkan', () => {
  it('is the discrete GPU, with the free part of its own memory', () => {
    expect(deviceIn(listed('INTEGRATED_GPU', 'DISCRETE_GPU'))).toEqual({
      name: 'card 1',
      isSoftware: false,
      hasOwnMemory: true,
      memoryBytes: 700,
      maxBufferBytes: 2 ** 32 - 1,
    });
  });

  it.each([['CPU'], ['OTHER'], ['DISCRETE_GPU', 'CPU']])(
    'counts as software if WebGPU could choose that (%#)',
    (...types) => {
      expect(deviceIn(listed(...types)).isSoftware).toBe(true);
    },
  );

  it('is missed with the fix', () => {
    expect(() => deviceIn('')).toThrow(/no device.*spec\.resources\.gpu/);
  });
});

it('leaves WebGPU off unless the image allows it and the spec does not forbid it', () => {
  expect(webGpuModeOf({})).toBe('off');
  expect(webGpuModeOf({ MURMURATION_WEBGPU: 'gpu' })).toBe('gpu');
  expect(webGpuModeOf({ MURMURATION_WEBGPU: 'gpu', CUDA_VISIBLE_DEVICES: '-1' })).toBe('off');
  expect(() => webGpuModeOf({ MURMURATION_WEBGPU: 'yes' })).toThrow(/gpu, software and off/);
});

it.each([
  [undefined, 'webgpu', 'webgpu'],
  ['wasm', 'webgpu', 'wasm'],
  ['tensorflow-gpu', 'onnxruntime', 'onnxruntime'],
] as const)('reports training on %s and transformers on %s as %s', (training, outcome, expected) => {
  expect(reportedBackend(training, outcome)).toBe(expected);
});
