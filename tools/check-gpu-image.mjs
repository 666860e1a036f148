// Checks that the GPU image has what TensorFlow and WebGPU need, and says what is missing and why. It needs no GPU.
//   docker run --rm -i --network none --entrypoint node IMAGE --input-type=module - < tools/check-gpu-image.mjs
// Arguments, if any, are the libraries to load instead. CUDA_DIR replaces /usr/local/cuda.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const CUDA_DIR = process.env.CUDA_DIR ?? '/usr/local/cuda';
const ADDON = '/app/node_modules/@tensorflow/tfjs-node-gpu/lib/napi-v8/tfjs_binding.node';
/** Those of TensorFlow's dso_loader.cc, and two that cuDNN and cuSPARSE load. */
const CUDA = [
  'libcudart.so.12',
  'libcublas.so.12',
  'libcublasLt.so.12',
  'libcufft.so.11',
  'libcurand.so.10',
  'libcusolver.so.11',
  'libcusparse.so.12',
  'libcupti.so.12',
  'libcudnn.so.9',
  'libnccl.so.2',
  'libnvrtc.so.12',
  'libnvJitLink.so.12',
];
/** onnxruntime, the Vulkan loader, what NVIDIA's driver loads, and Mesa's drivers. */
const WEBGPU = [
  '/app/node_modules/onnxruntime-node/bin/napi-v6/linux/x64/libonnxruntime.so.1',
  'libvulkan.so.1',
  'libEGL.so.1',
  'libXext.so.6',
  'libvulkan_radeon.so',
  'libvulkan_intel.so',
];

const EMPTY_KERNEL = '.version 8.0\n.target sm_75\n.address_size 64\n.visible .entry empty() { ret; }\n';
const BITCODE_MAGIC = '4243c0de';

function load(library) {
  try {
    process.dlopen({ exports: {} }, library);
  } catch (error) {
    // It was loaded, but is no add-on of Node.
    if (!/did not self-register/.test(error.message)) throw error;
  }
}

/** TensorFlow links the kernels that it compiles at run time, such as Exp, Log and Sqrt, with libdevice. */
function readBitcode(file) {
  if (readFileSync(file).toString('hex', 0, 4) !== BITCODE_MAGIC) throw new Error('it is not LLVM bitcode');
}

/** TensorFlow assembles these kernels with ptxas. */
function assemble(ptxas) {
  const folder = mkdtempSync(join(tmpdir(), 'ptxas-'));
  try {
    writeFileSync(join(folder, 'empty.ptx'), EMPTY_KERNEL);
    execFileSync(ptxas, ['-arch=sm_75', '-o', 'empty.cubin', 'empty.ptx'], { cwd: folder, stdio: 'pipe' });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Its exit code differs between releases. */
function showUsage(program) {
  const { error, stdout, stderr } = spawnSync(program, ['--help'], { encoding: 'utf8' });
  if (!/USAGE/.test(stdout)) throw error ?? new Error(stderr.trim());
}

const given = process.argv.slice(2);
const checks = [
  ...(given.length > 0 ? given : [...CUDA, ADDON, ...WEBGPU]).map((library) => [library, load]),
  [join(CUDA_DIR, 'nvvm/libdevice/libdevice.10.bc'), readBitcode],
  [join(CUDA_DIR, 'bin/ptxas'), assemble],
  ['vulkaninfo', showUsage],
];
const failed = checks.filter(([file, check]) => {
  try {
    check(file);
    console.log(`ok       ${file}`);
    return false;
  } catch (error) {
    console.log(`MISSING  ${file}: ${error.message}`);
    return true;
  }
});
console.log(`${checks.length - failed.length} of ${checks.length} files can be used`);
process.exitCode = failed.length === 0 ? 0 : 1;
