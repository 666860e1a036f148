import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type Graph, GraphBuilder, loadWebGpu } from '../../src/ml/graph/index.ts';
import { findVulkanDevice } from '../../src/ml/graph/webgpu/vulkan.ts';
import { onWebGpu, scratchFolder } from '../unit/ml/graph/executors.ts';
import { faultyDriver } from './faulty-driver.ts';

const MIB = 2 ** 20;
const WIDTH = 1024;
const cache = scratchFolder();
const driver = faultyDriver(cache);
vi.stubEnv('VK_DRIVER_FILES', driver.manifest);
const x = { shape: [1, WIDTH], data: new Float32Array(WIDTH).fill(1) };

/** Multiplies by a matrix of this size, whose last row has ones. */
function product(mebibytes: number): Graph {
  const file = join(cache, `${mebibytes}`);
  const values = new Float32Array((mebibytes * MIB) / 4).fill(1, -WIDTH);
  writeFileSync(file, values);
  const g = new GraphBuilder();
  const matrix = g.weight({ name: 'w', dtype: 'float32', shape: [values.length / WIDTH, WIDTH], file, offset: 0 });
  return g.build({ y: g.gemm(g.input('x', 'float32', x.shape), matrix, { transB: true }) });
}

it('takes a software device only if it is told to, and does not call it a GPU', async () => {
  await expect(loadWebGpu()).rejects.toThrow(/llvmpipe.*is no GPU/);
  expect((await onWebGpu()).name).toBe('webgpu-software');
});

it('has a matrix once for all sessions, and refuses those that exceed the memory or a buffer', async () => {
  const findDevice = async () => ({ ...(await findVulkanDevice()), memoryBytes: 5 * MIB, maxBufferBytes: 3 * MIB });
  const executor = await loadWebGpu({ allowsSoftware: true, findDevice });
  const load = (mebibytes: number) => executor.load(product(mebibytes), { cache });
  await expect(load(4)).rejects.toThrow(/a buffer of 4Mi, .* has 3Mi .*Use quantize/);
  const [first, second] = [await load(3), await load(3)];
  first.dispose();
  await expect(load(2)).rejects.toThrow(/need 2Mi, .* has 1Mi .*Use quantize/);
  expect(second.run({ x }).y!.data.at(-1)).toBe(WIDTH);
  second.dispose();
  (await load(2)).dispose();
});

it('multiplies by a matrix of more than the 128 MiB that a shader can bind here', async () => {
  const session = await (await onWebGpu()).load(product(130), { cache });
  onTestFinished(session.dispose);
  expect([...session.run({ x }).y!.data.subarray(-2)]).toEqual([0, WIDTH]);
});

it.each([
  ['a matrix', 1, 20],
  ['its staging buffer', 2, 30],
])('fails with the fix if the driver has no memory for %s', async (_, nth, size) => {
  const executor = await loadWebGpu({ allowsSoftware: true });
  driver.fail('full', nth);
  await expect(executor.load(product(size), { cache })).rejects.toThrow(/out of memory.*Use quantize/);
});

it('fails with the fix if the driver has no memory for activations, and gives the device up', async () => {
  const g = new GraphBuilder();
  const grid = g.mul(g.input('x', 'float32', x.shape), g.input('column', 'float32', ['rows', 1]));
  const onLost = vi.fn();
  const session = await (await loadWebGpu({ allowsSoftware: true, onLost })).load(
    g.build({ y: g.slice(grid, 0, -1) }),
    { cache },
  );
  onTestFinished(session.dispose);
  const run = () =>
    session.run({ x, column: { shape: [10_000, 1], data: new Float32Array(10_000).fill(2) } }).y!.data[0];
  driver.fail('full');
  expect(run).toThrow(/out of memory.*Use quantize/);
  expect(onLost).toHaveBeenCalledOnce();
});
