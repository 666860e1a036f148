/** Reads the file of a deployment, which may come from anybody. */
import { type DeploymentFile, deploymentFileSchema } from '../../chain/index.ts';
import { printable } from '../../joint/index.ts';
import { usageError } from '../errors.ts';
import type { Io } from '../io.ts';
import { readText } from '../network/files.ts';

/** @throws CommandError */
export async function readDeployment(file: string, io: Io): Promise<DeploymentFile> {
  const text = await readText(file, io);
  const fix = 'Use a file that `murmur chain deploy` has written.';
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    throw usageError(`${file} is not valid JSON.`, fix);
  }
  const { data, error } = deploymentFileSchema.safeParse(json);
  if (data !== undefined) return data;
  const field = printable(error.issues[0]?.path.join('.') ?? '').slice(0, 100);
  throw usageError(`${file} is not a deployment${field === '' ? '' : `: ${field} is missing or not valid`}.`, fix);
}
