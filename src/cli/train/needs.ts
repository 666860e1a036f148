/** The size of a pretrained model, for `train --dry-run` and for a new fleet. Only the list of its files and their headers are read. */

import { completeSpec, conflictsOf, type ModelSpec, type SizeEstimate, WrittenSpec } from '../../api/index.ts';
import { reasonOf } from '../../client/errors.ts';
import { userHubSource } from '../../client/hub.ts';
import { bytes } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import { parseQuantity } from '../../lib/base/index.ts';
import { hubFetcher, layoutOfHeaders } from '../../ml/downloads/index.ts';
import { memoryText } from '../../ml/pipeline/index.ts';
import { checkSettings, filesBytes, PretrainedError, readSourceHeader } from '../../ml/pretrained/index.ts';
import { type EstimateOptions, estimateOf } from '../../validator/index.ts';
import { isOffline } from '../data/texts/cut-texts.ts';
import type { Io } from '../io.ts';
import { adapterSource } from './adapter.ts';
import { NEW_VALIDATOR } from './fleet.ts';
import { detail } from './steps.ts';

/** For the list of files, and for each header. */
const HUB_TIMEOUT_MS = 20_000;

const { memory, storage } = NEW_VALIDATOR;
const validator = { memoryBytes: parseQuantity(memory), storageBytes: parseQuantity(storage) };

/** Undefined if the hub does not say. The validators then report why. */
export async function needsOf(written: unknown, io: Io): Promise<SizeEstimate | undefined> {
  if (isOffline(io)) return undefined;
  const spec = completeSpec(WrittenSpec.parse(written));
  const base = await readHeaders(spec, io);
  return typeof base === 'string' ? undefined : estimateOf({ ...base, spec, validator });
}

/** A hub that does not answer is only noted, since the Model is valid without it. */
export async function showNeeds(written: unknown, io: Io): Promise<void> {
  if (isOffline(io)) return;
  const spec = completeSpec(WrittenSpec.parse(written));
  const base = await readHeaders(spec, io);
  if (typeof base === 'string') return detail('size', `not known: ${printable(base)}`, io);
  const estimate = estimateOf({ ...base, spec, validator });
  const { memoryBytes, diskBytes, storageBytes } = estimate;
  detail('download', bytes(filesBytes(base.pin)), io);
  detail('memory', `${bytes(memoryBytes)} on each validator (resources.limits.memory: ${memoryText(memoryBytes)})`, io);
  detail(
    'disk',
    `${bytes(diskBytes)} on each validator, besides the data (storage.size: ${memoryText(storageBytes)})`,
    io,
  );
  detail('stages', `with ${memory} of memory and ${storage} of disk: ${stagesText(spec, estimate)}`, io);
}

function stagesText(spec: ModelSpec, { stages }: SizeEstimate): string {
  if (stages === 1) return '1, so no pipeline is needed';
  const mayDivide = spec.task === 'generation' && conflictsOf('pipeline', spec).length === 0;
  return stages === undefined || !mayDivide
    ? 'it does not fit. Use larger validators'
    : `${stages}. Use larger validators, or ${stages} of these and pipeline: {stages: auto}`;
}

/** @returns the reason if they cannot be read */
async function readHeaders(
  spec: ModelSpec,
  io: Io,
): Promise<Pick<EstimateOptions, 'pin' | 'layout' | 'adapter'> | string> {
  const { hub: repository = '', revision, adapter } = spec.architecture.pretrained ?? {};
  await using fetcher = hubFetcher(io.env);
  const source = userHubSource({ repository, revision, flag: '--base' }, io.env, fetcher.fetch);
  let deadline: AbortSignal | undefined;
  const inTime = (): AbortSignal => {
    deadline = AbortSignal.timeout(HUB_TIMEOUT_MS);
    return AbortSignal.any([io.signal, deadline]);
  };
  try {
    const pin = await source.pin({ signal: inTime(), check: (checkpoint) => checkSettings(checkpoint, spec) });
    const layout = await layoutOfHeaders(pin, (file) => readSourceHeader(source, pin, file, inTime()));
    if (adapter?.hub === undefined) return { pin, layout };
    return { pin, layout, adapter: await adapterSource(adapter.hub, io.env, fetcher.fetch).pin({ signal: inTime() }) };
  } catch (error) {
    io.signal.throwIfAborted();
    if (deadline?.aborted)
      return 'the hub does not answer. Set HF_ENDPOINT to a mirror, or HF_HUB_OFFLINE=1 to skip this.';
    if (!(error instanceof PretrainedError)) throw error;
    return reasonOf(error);
  }
}
