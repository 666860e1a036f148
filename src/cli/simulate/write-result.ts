/** Writes the folder of a simulation. It has the files of `pull`, but for those that prove a certificate. */
import { copyFile, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { failed, fileReason, usageError } from '../../client/errors.ts';
import { codeFiles } from '../../client/pull/code-files.ts';
import { ifMissing } from '../../lib/disk/index.ts';
import type { Simulated } from '../../validator/code/simulation/index.ts';
import { logOf } from './site-process.ts';

/** It has what `-o json` prints, and marks a folder that the next simulation may replace. */
export const RESULT_FILE = 'simulation.json';

/** @throws CommandError unless the folder is missing, empty, or that of an earlier simulation */
export async function checkFolder(out: string, shown: string): Promise<void> {
  const names = await readdir(out)
    .catch(ifMissing)
    .catch((error: unknown) => {
      throw usageError(`${shown} cannot be used: ${fileReason(error)}.`, 'Choose another folder with --out.');
    });
  if (names !== undefined && names.length > 0 && !names.includes(RESULT_FILE))
    throw usageError(`${shown} exists, and is not the result of a simulation.`, 'Choose another folder with --out.');
}

/** Replaces what an earlier simulation has written, and leaves other files. @param scratch has the logs @throws CommandError */
export async function writeResult(out: string, simulated: Simulated, scratch: string, json: string): Promise<void> {
  using weights = simulated.weights;
  const place = async (path: string): Promise<string> => {
    await mkdir(dirname(join(out, path)), { recursive: true });
    return join(out, path);
  };
  try {
    await writeFile(await place(RESULT_FILE), json);
    // Otherwise a folder below the script would be sent with it.
    await writeFile(await place('.murmurationignore'), '*\n');
    for (const name of EARLIER) await rm(join(out, name), { recursive: true, force: true });
    for (const { name, content } of await codeFiles(weights, simulated.description))
      await writeFile(await place(name), content);
    for (const { name, files } of simulated.sites) {
      await copyFile(logOf(scratch, name), await place(`logs/${name}.log`));
      for (const { path } of await files.outputs()) {
        const kept = await files.output(path);
        if (kept !== undefined) await copyFile(kept.file, await place(`outputs/${name}/${path}`));
      }
    }
  } catch (error) {
    throw failed(`${out} cannot be written: ${fileReason(error)}.`, 'Choose another folder with --out.', error);
  }
}

const EARLIER = ['outputs', 'logs', 'tensorboard', 'adapter_model.safetensors', 'adapter_config.json'];
