import { createHash } from 'node:crypto';
import path from 'node:path';
import { z } from 'zod';
import { type ArchitectureSource, FILE_PATH } from '../../api/index.ts';
import { errorMessage } from '../../base/index.ts';
import {
  DataError,
  inside,
  loadWhole,
  ModelError,
  type Place,
  redactedUrl,
  type SourceContext,
} from '../../data/index.ts';
import type { StartModel } from '../types.ts';
import { MAX_WEIGHTS } from './layer-sizes.ts';

const MAX_JSON_BYTES = 4 * 1024 * 1024;
const MAX_FILES = 1024;

/** The part of model.json that names files. The rest is read by start-model.ts in the worker. */
const manifest = z.object({
  weightsManifest: z.array(z.object({ paths: z.array(z.string().max(1024)) })).max(MAX_FILES),
});

export type StartContext = Pick<SourceContext, 'fetch' | 'signal' | 'deadlineMilliseconds'> & {
  /** Directory in which the claim is mounted. */
  readonly claim?: string | undefined;
};

/**
 * Loads a layers model of TensorFlow.js: model.json, and the files with weights that it names, from the same folder. Their digest is
 * checked; the content is still untrusted.
 * @throws DataError: DataUnreachable, DataTooLarge or DataDigestMismatch; ModelError if model.json is invalid
 */
export async function loadStart(from: ArchitectureSource, context: StartContext): Promise<StartModel> {
  const digest = createHash('sha256');
  const json = await loadWhole(placeOf(from, undefined, context), MAX_JSON_BYTES, context);
  digest.update(json);
  const weights: Uint8Array[] = [];
  let remaining = MAX_WEIGHTS * Float32Array.BYTES_PER_ELEMENT;
  for (const file of filesOf(json)) {
    const bytes = await loadWhole(placeOf(from, file, context), remaining, context);
    digest.update(bytes);
    weights.push(bytes);
    remaining -= bytes.length;
  }
  const found = digest.digest('hex');
  if (found !== from.sha256) {
    throw new DataError(
      'DataDigestMismatch',
      `model.json and its weights have sha256 ${found}, but architecture.from.sha256 is ${from.sha256}. Restore the files, or create a ` +
        'new Model with the digest that "cat model.json WEIGHTS | sha256sum" prints.',
    );
  }
  return { json, weights: Buffer.concat(weights) };
}

function filesOf(json: Uint8Array): readonly string[] {
  const parsed = manifest.safeParse(jsonOf(json));
  const files = parsed.data?.weightsManifest.flatMap(({ paths }) => paths) ?? [];
  if (!parsed.success || files.length > MAX_FILES) {
    throw new ModelError(
      'architecture.from is not a layers model of TensorFlow.js: its model.json has no weightsManifest.',
    );
  }
  const outside = files.find((file) => !FILE_PATH.test(file));
  if (outside === undefined) return files;
  throw new ModelError(
    `The model.json of architecture.from names the file "${outside.slice(0, 80)}", which is not in the folder of model.json. Save the model again.`,
  );
}

/** @throws ModelError if the bytes are not JSON */
export function jsonOf(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(bytes).toString('utf8'));
  } catch (error) {
    const why = errorMessage(error).slice(0, 120);
    throw new ModelError(`The model.json of architecture.from is not valid JSON (${why}). Save the model again.`, {
      cause: error,
    });
  }
}

/** @param file a file in the folder of model.json; undefined: model.json itself */
function placeOf({ url, claim }: ArchitectureSource, file: string | undefined, context: StartContext): Place {
  if (url !== undefined) {
    const at = file === undefined ? url : new URL(file, url).href;
    return {
      file: redactedUrl(at),
      at: { url: at },
      fix: 'Fix the network connection to it, or create a new Model with another architecture.from.url.',
    };
  }
  const named = claim?.path ?? 'model.json';
  const within = file === undefined ? named : path.posix.join(path.posix.dirname(named), file);
  if (context.claim === undefined) {
    throw new DataError(
      'DataUnreachable',
      'The claim of architecture.from is not mounted in this pod. Restart the pod.',
    );
  }
  const fix = `Put the file into claim ${claim?.claimName}.`;
  return { file: within, at: { path: inside(context.claim, within), within: context.claim }, fix };
}
