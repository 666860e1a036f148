/** Runs code on this machine, with a validator on loopback. */
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CODE_VARIABLES, completeSpec, type ModelCode, TrainingSpec, WrittenSpec } from '../../../api/index.ts';
import { pythonPackageFolder } from '../../../client/code/index.ts';
import { usageError } from '../../../client/errors.ts';
import { defined } from '../../../lib/base/index.ts';
import { type CodeFlags, learningOf } from './new-model.ts';

/** The spec that these flags would give a Model. @throws CommandError */
export function localSpecOf(
  flags: CodeFlags,
  tensors?: ModelCode['tensors'],
): TrainingSpec & { readonly code: ModelCode } {
  const { config, nodeConfig, rounds, loss, best, ignoreStrategy, secureSum, roundTimeout } = flags;
  const timeoutSeconds = roundTimeout && Math.ceil(roundTimeout / 1000);
  const code = {
    runtime: 'local',
    ...defined({ config, nodeConfig, rounds, loss, best, ignoreStrategy, timeoutSeconds }),
  };
  const written = {
    code,
    learning: defined({
      ...learningOf(flags),
      // The shortest that a Model allows. The usual pause between rounds spares the machines of a cluster.
      waitMilliseconds: 10,
      secureSum,
    }),
  };
  const parsed = WrittenSpec.safeParse(written);
  if (!parsed.success)
    throw usageError(`The Model would be invalid: ${parsed.error.issues[0]?.message}`, 'Correct the flags.');
  return { ...TrainingSpec.parse(completeSpec(parsed.data)), code: { ...code, ...defined({ tensors }) } };
}

/**
 * Writes the token into a folder, and returns the variables by which the code finds it and the Python package.
 * @param secret that of the owner. With one, the code builds its model as it will in a pod
 */
export async function localVariables(
  folder: string,
  { url, token }: { readonly url: string; readonly token: string },
  secret = newSecret(),
): Promise<Readonly<Record<string, string>>> {
  const tokenFile = join(folder, 'token');
  await writeFile(tokenFile, token);
  await writeFile(join(folder, 'seed'), secret);
  return { [CODE_VARIABLES.url]: url, [CODE_VARIABLES.tokenFile]: tokenFile, PYTHONPATH: pythonPackageFolder() };
}

export const newSecret = (): string => randomBytes(32).toString('hex');
