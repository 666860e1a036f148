/** Finds the pretrained model that evidence is about, and checks that its files are those that were signed. */
import { join, resolve } from 'node:path';
import { type Pretrained, shortCid } from '../../api/index.ts';
import { cidOfFiles } from '../../ml/downloads/index.ts';
import type { BaseModel } from '../../ml/learning/index.ts';
import { filesInFolder, PretrainedError } from '../../ml/pretrained/index.ts';
import { failed, usageError } from '../errors.ts';
import { downloadFromHub } from '../hub.ts';
import type { ClientIo } from '../io.ts';

export interface OfflineBaseOptions {
  /** The signed CID of the base. */
  readonly cid: string;
  /** From the evidence, and not signed. With `commit`, the revision that the network has pinned. */
  readonly pretrained: Pick<Pretrained, 'hub' | 'revision'> & { readonly commit?: string | undefined };
  /** `--base` */
  readonly folder?: string | undefined;
  /** `--download` */
  readonly isDownloaded?: boolean | undefined;
  /** An empty folder, which the caller deletes. */
  readonly scratch: string;
}

const PULL = 'murmur pull --format transformers';

/** The CID is computed from the files, since other weights would make a true claim look false. @throws CommandError */
export async function offlineBase(
  options: OfflineBaseOptions,
  io: Pick<ClientIo, 'env' | 'folder' | 'signal'>,
): Promise<BaseModel> {
  const { cid, folder: given, scratch } = options;
  const name = given ?? options.pretrained.hub ?? '';
  const fix = `Get the files that the validators use with ${PULL}, and name that folder with --base.`;
  try {
    const folder = given === undefined ? await download(options, io) : resolve(io.folder, given);
    const found = await cidOfFiles(folder, await filesInFolder(folder, name), io.signal);
    if (found === cid) return { cid, folder, cache: join(scratch, 'cache') };
    throw failed(
      `${name} is the pretrained model ${shortCid(found)}, but the evidence is about ${shortCid(cid)}.`,
      fix,
    );
  } catch (error) {
    throw error instanceof PretrainedError ? failed(error.message, fix) : error;
  }
}

/** The address of the hub is never that in the evidence, or a file could direct requests and the token anywhere. */
async function download(
  { pretrained: { hub, commit, revision }, isDownloaded, scratch }: OfflineBaseOptions,
  io: Pick<ClientIo, 'env' | 'signal'>,
): Promise<string> {
  if (hub === undefined || isDownloaded !== true) {
    throw usageError(
      `This evidence can be checked only with the pretrained model ${hub ?? 'from the claim'}.`,
      `Name a folder from ${PULL} with --base${hub === undefined ? '' : ', or add --download'}.`,
    );
  }
  return downloadFromHub({ repository: hub, revision: commit ?? revision, scratch }, io);
}
