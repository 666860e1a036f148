/** Reads and writes the file of a deployment. One that is read may come from anybody. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { failed, fileReason, usageError } from '../../client/errors.ts';
import { realDisk, replaceFile } from '../../lib/disk/index.ts';
import { type DeploymentFile, deploymentFileSchema } from '../../market/chain/index.ts';
import { printable } from '../../network/joint/index.ts';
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

/** A file of a deployment is never replaced by that of another, since it is needed to withdraw. @throws CommandError */
export function checkIsFree(file: string, { folder }: Io): void {
  if (!existsSync(resolve(folder, file))) return;
  throw failed(`${file} exists, so nothing is deployed.`, 'For another deployment, choose another file with --out.');
}

/** Replaces a file at once. @throws CommandError */
export async function writeJson(file: string, content: object, { folder }: Io): Promise<void> {
  try {
    await replaceFile(realDisk, resolve(folder, file), Buffer.from(`${JSON.stringify(content, null, 2)}\n`));
  } catch (error) {
    throw failed(`${file} cannot be written: ${fileReason(error)}.`, 'Check its folder, and run the command again.');
  }
}
