/** Finds and checks an adapter before any weights are downloaded. */
import type { AdapterPin } from '../../../api/index.ts';
import { checkTextSize } from '../checkpoint/index.ts';
import { PretrainedError } from '../errors.ts';
import type { Listing, PretrainedSource } from '../hub/choose-files.ts';
import { digestMismatch, hasDigest, hashFor } from '../hub/digest.ts';
import { readSourceHeader } from '../hub/source-header.ts';
import {
  ADAPTER_CONFIG,
  ADAPTER_WEIGHTS,
  type AdapterConfig,
  parseAdapterConfig,
  unsupportedAdapter,
} from './config.ts';
import { targetsOf } from './fit.ts';
import { pairsOf } from './read.ts';

const MAX_CONFIG_BYTES = 256 * 1024;
/** An adapter is held in memory. */
const MAX_WEIGHTS_BYTES = 2 ** 30;
const MAX_TARGETS = 16;

/** Makes a hub or a claim the source of an adapter. @throws PretrainedError */
export async function chooseAdapterFiles({ name, size }: Pick<Listing, 'name' | 'size'>): Promise<readonly string[]> {
  const [config, weights] = [await size(ADAPTER_CONFIG), await size(ADAPTER_WEIGHTS)];
  if (config === undefined || weights === undefined) {
    throw new PretrainedError(
      'PretrainedNotFound',
      `${name} has no ${config === undefined ? ADAPTER_CONFIG : ADAPTER_WEIGHTS}. Name an adapter as save_pretrained of peft or murmur pull writes it.`,
    );
  }
  checkTextSize(ADAPTER_CONFIG, config, MAX_CONFIG_BYTES);
  if (weights > MAX_WEIGHTS_BYTES) throw unsupportedAdapter('more than 1 GiB');
  return [ADAPTER_CONFIG, ADAPTER_WEIGHTS];
}

/** @param source chooses its files with {@link chooseAdapterFiles} @throws PretrainedError, or the signal's reason */
export async function pinAdapter(
  source: PretrainedSource,
  signal: AbortSignal,
): Promise<{ readonly pin: AdapterPin; readonly config: AdapterConfig }> {
  const found = await source.pin({ signal });
  const { commit, files } = found;
  const [settings, weights] = files;
  if (settings === undefined || weights === undefined) throw new TypeError('the source is not that of an adapter');
  let bytes = Buffer.alloc(0);
  for await (const part of source.read(found, settings.path, 0, signal)) {
    bytes = Buffer.concat([bytes, part]);
    if (bytes.length > settings.bytes) break;
  }
  if (!hasDigest(hashFor(settings).update(bytes), settings)) throw digestMismatch(settings.path, source.name);
  const config = parseAdapterConfig(bytes);
  const targets = targetsOf(pairsOf(await readSourceHeader(source, found, weights, signal)));
  if (targets.targetModules.length > MAX_TARGETS) throw unsupportedAdapter(`more than ${MAX_TARGETS} kinds of layers`);
  return { config, pin: { ...(commit !== undefined && { commit }), files, ...targets } };
}
