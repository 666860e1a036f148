/** Finds the user's Python, and lets it check the code before anything is created. */
import { access, constants, stat } from 'node:fs/promises';
import { basename, delimiter, dirname, join, resolve } from 'node:path';
import { z } from 'zod';
import { MAX_CODE_WEIGHTS } from '../../../api/index.ts';
import { pythonPackageFolder } from '../../../client/code/index.ts';
import { CommandError, failed, usageError } from '../../../client/errors.ts';
import { count } from '../../../client/numbers.ts';
import { parseJson, printable } from '../../../client/pod/exchange.ts';
import type { Io } from '../../io.ts';
import { tryTool } from '../../up/run-program.ts';
import { withoutLauncher } from './launcher-frames.ts';
import type { CodeFlags } from './new-model.ts';
import { firstSiteConfig } from './node-config.ts';
import type { CodeSource } from './source.ts';

const SHOWN_LINES = 20;

const checkSchema = z.object({
  rounds: z.int().nullish(),
  tensors: z.int().nullish(),
  weights: z.int().nullish(),
  loss: z.string().nullish(),
  ignored: z.array(z.string()).default([]),
  error: z.string().nullish(),
});
/** What `python -m murmuration check` has found. Of a script, it knows only that it compiles. */
export type CheckedCode = z.output<typeof checkSchema>;

type PythonIo = Pick<Io, 'env' | 'folder' | 'signal'>;

/**
 * The absolute path of the active Python. Links stay as they are, since the place of the link selects the virtual environment.
 * @param given a path, or the name of a program on PATH
 * @throws CommandError
 */
export async function findPython(given: string | undefined, io: PythonIo): Promise<string> {
  const { env, folder } = io;
  const onPath = (...names: readonly string[]): readonly string[] =>
    (env.PATH ?? '').split(delimiter).flatMap((place) => (place === '' ? [] : names.map((name) => join(place, name))));
  const active = env.VIRTUAL_ENV ? [join(env.VIRTUAL_ENV, 'bin', 'python')] : onPath('python3', 'python');
  const candidates = given === undefined ? active : given.includes('/') ? [given] : onPath(given);
  for (const candidate of candidates) {
    const path = resolve(folder, candidate);
    if (await isProgram(path)) return basename(dirname(path)) === 'shims' ? behindShim(path, io) : path;
  }
  const place = env.VIRTUAL_ENV ? `in the virtual environment ${env.VIRTUAL_ENV}` : 'on PATH';
  throw usageError(
    given === undefined ? `There is no Python ${place}.` : `--python ${given} is not a program.`,
    'Activate the virtual environment of your code, or name its Python with --python.',
  );
}

/** A shim of pyenv, asdf or mise chooses its Python by the working folder and the environment, and a pod has others. */
async function behindShim(shim: string, { env, folder, signal }: PythonIo): Promise<string> {
  const { code, result } = await tryTool([shim, '-c', 'import sys; print(sys.executable)'], { env, folder, signal });
  return code === 0 && (await isProgram(result)) ? result : shim;
}

/**
 * The Python of `--python`, else that of the earlier run if it still exists, else the active one.
 * @returns `isKept`: whether the earlier one takes the place of another that is active
 * @throws CommandError
 */
export async function choosePython(
  given: string | undefined,
  earlier: string | undefined,
  io: PythonIo,
): Promise<{ readonly python: string; readonly isKept: boolean }> {
  if (given !== undefined || earlier === undefined || !(await isProgram(earlier)))
    return { python: await findPython(given, io), isKept: false };
  const active = await findPython(undefined, io).catch((error: unknown) => {
    if (!(error instanceof CommandError)) throw error;
  });
  return { python: earlier, isKept: active !== earlier };
}

async function isProgram(path: string): Promise<boolean> {
  const isExecutable = await access(path, constants.X_OK).then(
    () => true,
    () => false,
  );
  return isExecutable && (await stat(path)).isFile();
}

/** Compiles a script, or loads a Flower app and rehearses its ServerApp. @throws CommandError if the code cannot be trained */
export async function checkCode(python: string, source: CodeSource, flags: CodeFlags, io: Io): Promise<CheckedCode> {
  const command = [
    ...[python, '-m', 'murmuration', 'check', source.entry],
    ...Object.entries(flags.config ?? {}).flatMap(([name, value]) => ['--config', `${name}=${value}`]),
    ...Object.entries(firstSiteConfig(flags.nodeConfig)).flatMap((pair) => ['--node-config', pair.join('=')]),
    ...(flags.best?.metric === undefined ? [] : ['--best-metric', flags.best.metric]),
    ...(flags.secureSum ? ['--secure-sum'] : []),
    ...(flags.loss === undefined ? [] : ['--loss', flags.loss]),
    ...(flags.ignoreStrategy ? ['--ignore-strategy'] : []),
  ];
  // Training pods have no other PYTHONPATH either. The user's folder gets no __pycache__.
  const env = { ...io.env, PYTHONPATH: pythonPackageFolder(), PYTHONDONTWRITEBYTECODE: '1' };
  const { code, result, stderr } = await tryTool(command, { folder: source.folder, env, signal: io.signal });
  const { data: checked } = checkSchema.safeParse(parseJson(Buffer.from(result.split('\n').at(-1) ?? '')));
  // The package logs its error too.
  const logged = stderr.filter((line) => line !== `murmuration: ${checked?.error}`);
  const output = withoutLauncher(logged)
    .slice(-SHOWN_LINES)
    .map((line) => `\n  ${printable(line)}`);
  if (checked?.error)
    throw failed(
      `${source.file} cannot be trained: ${printable(checked.error)}${output.join('')}`,
      `Correct that, and run this again. It was checked with ${python}; --python names another one.`,
    );
  if (checked === undefined || code !== 0)
    throw failed(
      `${python} could not check ${source.file}, and ended with exit code ${code}.${output.join('')}`,
      `Install what training needs: ${python} -m pip install numpy. Or name another Python with --python.`,
    );
  if ((checked.weights ?? 0) > MAX_CODE_WEIGHTS)
    throw usageError(
      `${source.file} has ${count(checked.weights ?? 0)} weights, and validators exchange at most ${count(MAX_CODE_WEIGHTS)}.`,
      'Exchange only a part of the model, such as adapters, or use a smaller one.',
    );
  return checked;
}
