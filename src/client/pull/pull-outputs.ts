/** Adds to a pulled folder what the code has left at the validators of this cluster. No certificate covers that. */
import { mkdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { reasonOf } from '../errors.ts';
import { printable } from '../pod/exchange.ts';
import { listOutputs, readOutput, readSiteLog, type SiteAddress } from '../pod/site-files.ts';
import type { PullContext } from './fetch-version.ts';
import { addFiles } from './folder.ts';
import type { Chosen } from './pull-version.ts';

export interface PulledOutputs {
  /** Relative to the pulled folder. */
  readonly files: readonly string[];
  readonly warnings: readonly string[];
}

/** Writes `outputs/VALIDATOR/...` and `logs/VALIDATOR.log`. A validator that does not answer causes a warning. */
export async function pullOutputs(
  out: string,
  { model, pods }: Pick<Chosen, 'model' | 'pods'>,
  { connection, signal }: PullContext,
): Promise<PulledOutputs> {
  const files: string[] = [];
  const warnings: string[] = [];
  const write = async (path: string, content: Uint8Array): Promise<void> => {
    const folder = dirname(join(out, path));
    await mkdir(folder, { recursive: true });
    await addFiles(folder, [{ name: basename(path), content }]);
    files.push(path);
  };
  for (const [node, pod] of [...pods].sort()) {
    const site: SiteAddress = { connection, pod, uid: model.uid, signal };
    try {
      const log = await readSiteLog(site);
      if (log.length > 0) await write(`logs/${node}.log`, log);
      for (const file of await listOutputs(site)) {
        const content = await readOutput(site, file);
        if (content !== undefined) await write(`outputs/${node}/${file.path}`, content);
      }
    } catch (error) {
      signal.throwIfAborted();
      warnings.push(printable(`Files of the code of ${node} are missing: ${reasonOf(error)}. Pull again to get them.`));
    }
  }
  return { files, warnings };
}
