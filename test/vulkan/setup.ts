import type { TestProject } from 'vitest/node';
import { vulkanEnv } from '../unit/ml/graph/vulkan.ts';

/** The processes of this project's tests start with Mesa's software device. */
export async function setup({ config }: TestProject): Promise<void> {
  config.env = { ...config.env, ...(await vulkanEnv()), MURMURATION_TEST_BACKEND: 'webgpu' };
}
