import { describe, expect, it } from 'vitest';
import { ValidatorFleetSpec } from '../../../../src/api/index.ts';
import type { Facts } from '../../../../src/cli/doctor/facts.ts';
import { compare, type Outcome } from '../../../../src/cli/gpu-check/compare.ts';
import { type GpuFlags, planJobs } from '../../../../src/cli/gpu-check/plan-jobs.ts';

describe('the comparison with the CPU', () => {
  const outcome = (...values: number[]): Outcome => ({
    device: 'card',
    isGpu: true,
    results: { float32: { values: Float32Array.from(values), tokensPerSecond: 5 } },
  });
  const right = outcome(-101, -102, -103);
  const missing = { results: {}, failure: 'no driver' };

  it.each<[string, readonly Outcome[], readonly string[]]>([
    ['rounding', [outcome(-101.001, -102, -103)], ['ok']],
    ['constant output', [outcome(-102, -102, -102)], ['error']],
    ['NaN', [outcome(Number.NaN, -102, -103)], ['error']],
    ['too few values', [outcome(-101, -102)], ['error']],
    ['a software device', [{ ...right, isGpu: false }], ['error', 'ok']],
    ['a crash', [{ ...right, failure: 'SIGSEGV' }], ['ok', 'error']],
    ['one backend without a GPU', [right, missing], ['ok', 'warning']],
    ['no GPU', [missing, missing], ['error', 'error']],
  ])('judges %s', (_, outcomes, levels) => {
    expect(
      compare(
        right,
        outcomes.map((one) => ['webgpu', one]),
      ).map(({ level }) => level),
    ).toEqual(levels);
  });
});

describe('the Jobs', () => {
  function planned(spec: object, flags: GpuFlags = { gpu: true }) {
    const fleets = [{ metadata: { name: 'flock' }, spec: ValidatorFleetSpec.parse({ template: { spec } }) }];
    const args = ['--image=registry.example:5000/murmuration:0.4.0', '--image-pull-secrets=login'];
    const operators = [{ spec: { containers: [{ name: 'operator', args }] } }];
    return planJobs(
      { listed: { value: { fleets, nodes: [] } }, operators: { value: operators } } as unknown as Facts,
      flags,
    );
  }

  it('ask for one GPU with the GPU image, if no fleet has any', () => {
    const container = {
      image: 'registry.example:5000/murmuration-gpu:0.4.0',
      resources: { limits: { 'nvidia.com/gpu': '1' } },
    };
    expect(planned({})).toMatchObject([{ containers: [container], imagePullSecrets: [{ name: 'login' }] }]);
  });

  it("run where the fleet's pods do, one for each of its GPUs", () => {
    const [resources, nodeSelector] = [{ gpu: { resourceName: 'amd.com/gpu' } }, { card: 'large' }];
    const withGpu = { resources: { limits: { 'amd.com/gpu': '1' } } };
    expect(
      planned({ image: 'own', resources, vllm: { resources }, podTemplate: { spec: { nodeSelector } } }),
    ).toMatchObject([
      { nodeSelector, containers: [{ image: 'own', ...withGpu }] },
      { nodeSelector, initContainers: [withGpu], containers: [{ args: expect.arrayContaining(['--vllm']) }] },
    ]);
  });

  it('give vLLM the variables that the fleet gives it', () => {
    const env = [{ name: 'VLLM_ENABLE_CUDA_COMPATIBILITY', value: '1' }];
    const podTemplate = { spec: { initContainers: [{ name: 'vllm', env }] } };
    expect(planned({ vllm: { resources: { gpu: {} } }, podTemplate }).at(-1)).toMatchObject({
      initContainers: [{ env: expect.arrayContaining(env) }],
    });
  });

  it('are refused for an unknown fleet', () => {
    expect(() => planned({}, { gpu: 'herd' })).toThrow('There is no fleet herd.');
  });
});
