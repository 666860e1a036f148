/** `murmur pull --merge`: a pulled adapter is added to the files of its base. */

import { existsSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { mergeAdapter, PretrainedError, readAdapter } from '../../ml/pretrained/index.ts';
import { failed } from '../errors.ts';
import type { PulledFile } from './folder.ts';
import { json } from './model-files.ts';
import type { Pulled } from './pull-version.ts';

const HEAD_FILES = ['head.safetensors', 'head_config.json'];
/** The share of an adapter's change that rounding may take without a warning. */
const MAX_LOST = 0.05;

/**
 * @param base a folder with the verified files
 * @returns a note on the origin. It is not murmuration.json, since no version has the merged weights
 * @throws CommandError, or the disk's error
 */
export async function mergePulled(
  { folder, task, model, namespace, version, signedBy }: Pulled,
  base: string,
  options: Parameters<typeof mergeAdapter>[2] & { readonly warn: (message: string) => void },
): Promise<PulledFile> {
  try {
    const lost = await mergeAdapter(await readAdapter({ folder }), base, options);
    if (lost > MAX_LOST)
      options.warn(
        `The weights of the base have too few bits for so small a change: the merged model lacks ${Math.round(100 * lost)} % of it. ` +
          'Leave out --merge to get the whole adapter.',
      );
  } catch (error) {
    throw error instanceof PretrainedError ? failed(error.message) : error;
  }
  const template = ['chat_template.jinja'].filter((name) => existsSync(join(folder, name)));
  for (const name of task === 'generation' ? template : HEAD_FILES) await cp(join(folder, name), join(base, name));
  return { name: 'merged.json', content: json({ namespace, model, adapter: version, signedBy }) };
}
