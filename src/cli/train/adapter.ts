/** `train --adapter`: the base and the settings of LoRA follow from the adapter. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { failed, usageError } from '../../client/errors.ts';
import { userHubSource } from '../../client/hub.ts';
import { type PackedUpload, packUpload } from '../../client/upload/pack.ts';
import { hubFetcher } from '../../ml/downloads/index.ts';
import {
  checkBaseName,
  chooseAdapterFiles,
  claimSource,
  type HubFetch,
  namedBase,
  PretrainedError,
  type PretrainedSource,
  pinAdapter,
} from '../../ml/pretrained/index.ts';
import type { Io } from '../io.ts';
import type { LoraFlags } from './lora-flags.ts';
import { detail } from './steps.ts';

type Flags = LoraFlags & { readonly base?: string };

const MAX_ALPHA = 1024;

export const adapterSource = (repository: string, env: Io['env'], fetch: HubFetch): PretrainedSource =>
  userHubSource({ repository, flag: '--adapter', choose: chooseAdapterFiles }, env, fetch);

export interface StartingAdapter {
  /** The given flags, and values for the others. */
  readonly flags: Flags;
  /** The files of a folder, which are sent to the validators. */
  readonly packed?: PackedUpload;
}

/** @param name of a repository or a folder @throws CommandError */
export async function openAdapter(name: string, flags: Flags, io: Io): Promise<StartingAdapter> {
  const { env, signal } = io;
  const path = resolve(io.folder, name);
  const isFolder = /^[./]/.test(name) || existsSync(join(path, 'adapter_config.json'));
  await using fetcher = hubFetcher(env);
  try {
    // Links may lead anywhere on the user's machine, as those in the cache of Hugging Face do.
    const source = isFolder
      ? claimSource(
          '/',
          { claimName: '', path },
          { choose: chooseAdapterFiles, field: '--adapter', shownAs: `the folder ${name}` },
        )
      : adapterSource(name, env, fetcher.fetch);
    const { pin, config } = await pinAdapter(source, signal);
    const { base = namedBase(config), rank = pin.rank } = flags;
    if (base === undefined) throw usageError('The adapter names no base on the hub.', 'Name it with --base.');
    if (rank < pin.rank) throw usageError(`The adapter has the rank ${pin.rank}.`, 'Raise --rank, or leave it out.');
    checkBaseName(config, base);
    const all = {
      base,
      rank,
      alpha: Math.min(MAX_ALPHA, Math.ceil(config.lora_alpha)),
      targetModules: pin.targetModules,
      ...flags,
    };
    if (!isFolder) return { flags: all };
    if (flags.chatTemplate === undefined && existsSync(join(path, 'chat_template.jinja')))
      detail(
        'note',
        `The chat template of the base is used. For that of the adapter, add --chat-template ${join(name, 'chat_template.jinja')}`,
        io,
      );
    const [settings = '', weights = ''] = pin.files.map((file) => file.path);
    const packed = await packUpload(join(path, weights), { labels: settings, signal });
    return { flags: { ...all, adapter: undefined, adapterUpload: packed.source.cid }, packed };
  } catch (error) {
    throw error instanceof PretrainedError ? failed(error.message) : error;
  }
}
