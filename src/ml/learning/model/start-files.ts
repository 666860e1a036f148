import { createHash } from 'node:crypto';
import path from 'node:path';
import { z } from 'zod';
import { type ArchitectureSource, FILE_PATH, isWebUrl } from '../../../api/index.ts';
import {
  concat,
  DataError,
  type DataSource,
  loadWhole,
  localSource,
  ModelError,
  mounted,
  notData,
  remoteSource,
  type SourceContext,
  safe,
  urlSource,
} from '../../data/index.ts';
import type { CodeVersion, PulledModel, StartModel } from '../types.ts';
import { MAX_WEIGHTS } from './layer-sizes.ts';
import { codeByManifest, MANIFEST_FILE, pulledByJson, pulledByManifest } from './pulled-files.ts';
import { jsonOf } from './start-json.ts';

const MAX_JSON_BYTES = 4 * 1024 * 1024;
const MAX_FILES = 1024;
/** 4 GiB. LoRA has no limit of its own but the memory of a validator, and every backup must be restorable. */
const MAX_ADAPTER_WEIGHTS = 2 ** 30;

/** The part of model.json that names files. The rest is read by start-model.ts in the worker. */
const manifest = z.object({
  weightsManifest: z.array(z.object({ paths: z.array(z.string().max(1024)) })).max(MAX_FILES),
});

export type StartContext = Pick<SourceContext, 'fetch' | 'list' | 'signal' | 'deadlineMilliseconds'> & {
  /** Directory in which the claim is mounted. */
  readonly claim?: string | undefined;
  /** Whether the version may be a LoRA adapter with more weights than a model of layers can have. */
  readonly allowsLargeAdapter?: boolean;
};

/**
 * Loads the manifest of a pulled version or a model.json of TensorFlow.js, and the files with weights from the same folder. Their digest
 * is checked; the content is still untrusted.
 * @throws DataError: DataUnreachable, DataTooLarge or DataDigestMismatch; ModelError if the named file is invalid
 */
export async function loadStart(from: ArchitectureSource, context: StartContext): Promise<StartModel | PulledModel> {
  const { name, read } = folderOf(from, context);
  checkFormat(name);
  const named = await read(undefined, MAX_JSON_BYTES);
  const digest = createHash('sha256').update(named);
  if (name.endsWith('.cbor')) {
    checkDigest(from, digest.digest('hex'), `${name} has`, `sha256sum ${name}`);
    return pulledByManifest(named, read, context.allowsLargeAdapter === true ? MAX_ADAPTER_WEIGHTS : MAX_WEIGHTS);
  }
  const json = jsonOf(named);
  const parts: Uint8Array[] = [];
  let remaining = MAX_WEIGHTS * Float32Array.BYTES_PER_ELEMENT;
  for (const file of filesOf(json)) {
    const bytes = await read(file, remaining);
    digest.update(bytes);
    parts.push(bytes);
    remaining -= bytes.length;
  }
  checkDigest(from, digest.digest('hex'), 'model.json and its weights have', 'cat model.json WEIGHTS | sha256sum');
  const weights = Buffer.concat(parts);
  return pulledByJson(json, weights) ?? { json: named, weights };
}

/** The same for a Model with `code`, which starts only from a manifest. @throws as {@link loadStart} */
export async function loadCodeStart(from: ArchitectureSource, context: StartContext): Promise<CodeVersion> {
  const { name, read } = folderOf(from, context);
  if (!name.endsWith('.cbor')) {
    throw new ModelError(
      `With code, architecture.from must name the ${MANIFEST_FILE} of a backup or a pulled folder. Create a new Model with that, or load the weights in the code.`,
    );
  }
  const block = await read(undefined, MAX_JSON_BYTES);
  checkDigest(from, createHash('sha256').update(block).digest('hex'), `${name} has`, `sha256sum ${name}`);
  return codeByManifest(block, read);
}

/** The name of the file that `from` names, and what reads it (`file` undefined) or a file beside it. */
function folderOf(from: ArchitectureSource, context: StartContext) {
  const source = sourceOf(from, context);
  return {
    name: path.posix.basename(from.claim?.path ?? URL.parse(from.url ?? '')?.pathname ?? ''),
    read: (file: string | undefined, maxBytes: number): Promise<Uint8Array> =>
      loadWhole(file === undefined ? source : source.sibling(file), maxBytes, context),
  };
}

function filesOf(json: unknown): readonly string[] {
  const parsed = manifest.safeParse(json);
  const files = parsed.data?.weightsManifest.flatMap(({ paths }) => paths) ?? [];
  if (!parsed.success || files.length > MAX_FILES) {
    throw new ModelError(
      'architecture.from is not a layers model of TensorFlow.js: its model.json has no weightsManifest. ' +
        `Name a model.json, or the ${MANIFEST_FILE} of a pulled folder.`,
    );
  }
  const outside = files.find((file) => !FILE_PATH.test(file));
  if (outside === undefined) return files;
  throw new ModelError(
    `The model.json of architecture.from names the file "${outside.slice(0, 80)}", which is not in the folder of model.json. Save the model again.`,
  );
}

/** @throws ModelError if this is the name of a file of another format */
function checkFormat(file: string): void {
  if (/^adapter_(config\.json|model\.safetensors)$/.test(file)) {
    throw new ModelError(
      `architecture.from names a LoRA adapter in the format of peft. Create a new Model with the ${MANIFEST_FILE} that murmur pull ` +
        'writes beside it, or with its folder in architecture.pretrained.adapter.claim instead.',
    );
  }
  if (!/\.(keras|h5|onnx|safetensors)$|^head_config\.json$/.test(file)) return;
  throw new ModelError(
    `architecture.from cannot read ${file}. Create a new Model with the ${MANIFEST_FILE} that murmur pull writes beside it, or with ` +
      'a model.json of TensorFlow.js.',
  );
}

function checkDigest({ sha256 }: ArchitectureSource, found: string, subject: string, command: string): void {
  if (found === sha256) return;
  throw new DataError(
    'DataDigestMismatch',
    concat(
      safe`${notData(subject)} sha256 ${notData(found)}, but architecture.from.sha256 is ${notData(sha256)}. Restore the files, or create a new Model with the `,
      safe`digest that "${notData(command)}" prints.`,
    ),
  );
}

function sourceOf({ url, claim }: ArchitectureSource, context: StartContext): DataSource {
  if (url !== undefined && !isWebUrl(url)) return remoteSource(url);
  if (url !== undefined)
    return urlSource(
      url,
      'Fix the network connection to it, or create a new Model with another architecture.from.url.',
    );
  const volume = () => mounted(context.claim, 'claim of architecture.from');
  return localSource(claim?.path ?? 'model.json', volume, `Put the file into claim ${claim?.claimName}.`);
}
