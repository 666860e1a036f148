/** The Pythons of the tests of training code. Each is installed into the cache folder on first use. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { patient } from '../time-limits.ts';

const run = promisify(execFile);
const CHECKOUT = join(import.meta.dirname, '../..');

async function installed(script: string, ...args: readonly string[]): Promise<string> {
  const { stdout } = await run(join(CHECKOUT, 'tools', script), args, { timeout: patient(900_000) });
  return stdout.trim();
}

/** The path of a Python with NumPy, pytest, ruff and mypy. */
export const numpyPython = (): Promise<string> => installed('python.sh', 'numpy');

/** The path of a Python with Flower, scikit-learn and pytest. */
export const flowerPython = (): Promise<string> => installed('python.sh', 'flower');

/** The path of a Python with pytest and the oldest Flower that is supported. */
export const oldestFlowerPython = (): Promise<string> => installed('python.sh', 'oldest-flower');

/** The path of a Python with PyTorch, transformers and pytest. */
export const torchPython = (): Promise<string> => installed('python.sh', 'torch');

/** The path of a Python that also has trl and peft. */
export const trlPython = (): Promise<string> => installed('python.sh', 'trl');

/** The path of a Python with PyTorch, transformers, Opacus and pytest. */
export const opacusPython = (): Promise<string> => installed('python.sh', 'opacus');

/** The path of a Python that also has Lightning, peft, timm, torchao and loralib. */
export const lightningPython = (): Promise<string> => installed('python.sh', 'lightning');

/** The path of a Python with NVFlare. */
export const nvflarePython = (): Promise<string> => installed('python.sh', 'nvflare');

/** The path of a Python with Flower and its simulation engine. */
export const rayPython = (): Promise<string> => installed('python.sh', 'ray');

/** The path of a Python with TensorBoard and MLflow. */
export const trackersPython = (): Promise<string> => installed('python.sh', 'trackers');

/** The path of a Python with the clients of Triton and KServe. */
export const inferenceClientsPython = (): Promise<string> => installed('python.sh', 'inference-clients');

/** The path of a Python with PyTorch, and the servers of KServe and LitServe. */
export const modelServersPython = (): Promise<string> => installed('python.sh', 'model-servers');

/** The path of a Python with Keras and JAX. */
export const kerasPython = (): Promise<string> => installed('python-runtimes.sh');

/** Runs `python -m` in the folder python/, and returns what it has printed. If it fails, the error has that text. */
export async function runModule(python: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
  const options = { cwd: join(CHECKOUT, 'python'), env: { ...process.env, ...env } };
  const { stdout } = await run(python, ['-m', ...args], options).catch((cause: Error & { stdout?: string }) => {
    throw new Error(`${cause.message}\n${cause.stdout ?? ''}`);
  });
  return stdout;
}

/** Runs a script of this folder, and returns what it has printed. */
export async function runFile(
  python: string,
  name: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  return (await run(python, [join(import.meta.dirname, name), ...args], { env: { ...process.env, ...env } })).stdout;
}
