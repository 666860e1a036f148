/** `train --adapter`: the base and the settings of LoRA follow from the adapter. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { failed, usageError } from '../../client/errors.ts';
import { userHubSource } from '../../client/hub.ts';
import { hubFetcher } from '../../ml/downloads/index.ts';
import {
  checkBaseName,
  chooseAdapterFiles,
  type HubFetch,
  namedBase,
  PretrainedError,
  type PretrainedSource,
  pinAdapter,
} from '../../ml/pretrained/index.ts';
import type { Io } from '../io.ts';
import type { LoraFlags } from './lora-flags.ts';

type Flags = LoraFlags & { readonly base?: string };

const MAX_ALPHA = 1024;

export const adapterSource = (repository: string, env: Io['env'], fetch: HubFetch): PretrainedSource =>
  userHubSource({ repository, flag: '--adapter', choose: chooseAdapterFiles }, env, fetch);

/** Values for the flags that are not given. @throws CommandError */
export async function adapterDefaults(repository: string, flags: Flags, { env, folder, signal }: Io): Promise<Flags> {
  if (/^[./]/.test(repository) || existsSync(resolve(folder, repository, 'adapter_config.json'))) {
    throw usageError(
      '--adapter takes a repository of the hub, not a folder.',
      'Copy the folder into a volume, and name it in architecture.pretrained.adapter.claim: see docs/pretrained/adapters.md.',
    );
  }
  await using fetcher = hubFetcher(env);
  try {
    const { pin, config } = await pinAdapter(adapterSource(repository, env, fetcher.fetch), signal);
    const { base = namedBase(config), rank = pin.rank } = flags;
    if (base === undefined) throw usageError('The adapter names no base on the hub.', 'Name it with --base.');
    if (rank < pin.rank) throw usageError(`The adapter has the rank ${pin.rank}.`, 'Raise --rank, or leave it out.');
    checkBaseName(config, base);
    return { base, rank, alpha: Math.min(MAX_ALPHA, Math.ceil(config.lora_alpha)), targetModules: pin.targetModules };
  } catch (error) {
    throw error instanceof PretrainedError ? failed(error.message) : error;
  }
}
