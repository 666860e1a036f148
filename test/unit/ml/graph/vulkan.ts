import { execFile } from 'node:child_process';
import { machine } from 'node:os';
import { promisify } from 'node:util';

/** The variables with which a new process computes on Mesa's software device, and sees no other. Installs it if necessary. */
export async function vulkanEnv(): Promise<Record<string, string>> {
  const home = (await promisify(execFile)('tools/vulkan.sh')).stdout.trim();
  return {
    PATH: `${process.env.PATH}:${home}/bin`,
    LD_LIBRARY_PATH: `${home}/lib`,
    VK_DRIVER_FILES: `${home}/share/vulkan/icd.d/lvp_icd.${machine()}.json`,
    MESA_SHADER_CACHE_DIR: `${home}/shaders`,
    MURMURATION_WEBGPU: 'software',
  };
}
