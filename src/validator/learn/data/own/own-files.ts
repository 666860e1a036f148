import { createHash } from 'node:crypto';
import path from 'node:path';
import { hasOwnProbe, ownFileOf } from '../../../../api/index.ts';
import { type Disk, readIfThere, replaceFile } from '../../../../lib/disk/index.ts';
import { OWN_DATA } from '../../../../ml/data/index.ts';
import { checkData } from '../../../../ml/learning/index.ts';
import type { TrainingModel } from '../../../../network/membership/index.ts';
import type { ValidatorOptions } from '../../../context/options.ts';
import type { LoadedData } from '../../learner/start-learner.ts';
import { type OwnSourceOptions, ownSourceOf } from './own-source.ts';

/** The validator's own files, as one model reads them. */
export interface OwnFiles {
  /** Changes whenever the files may have changed. */
  mark(): Promise<string>;
  load(signal: AbortSignal): Promise<LoadedData>;
  /** @throws DataError if a learner would refuse the data */
  check(loaded: LoadedData, signal: AbortSignal): Promise<unknown>;
  /** Records on the volume that the model has this content at this age. */
  record(content: string, age: number): Promise<OwnHistory>;
}

export interface OwnHistory {
  /** The age of the model when it first had the content. */
  readonly firstAge: number;
  /** Whether the file of the ValidatorNode has just taken the place of one in `data.ownFiles`. */
  readonly isFallback?: boolean;
}

export interface OwnFilesOptions extends OwnSourceOptions, Pick<ValidatorOptions, 'scratch'>, Pick<OwnFiles, 'load'> {
  /** The model's folder on the volume. */
  readonly folder: string;
  readonly disk: Disk;
}

/** Undefined if the model uses no own data, or the validator has none. */
export function ownFilesOf(model: TrainingModel, options: OwnFilesOptions): OwnFiles | undefined {
  const { scratch, folder, disk, load } = options;
  const { data: spec } = model.spec;
  const source = ownSourceOf(model, options);
  if (source === undefined) return undefined;
  const dataName = hasOwnProbe(spec) ? OWN_DATA : undefined;
  const record = path.join(folder, 'own-data');
  const kind = ownFileOf(spec, options.name) === undefined ? '' : ' sent';
  return {
    mark: source.mark,
    load,
    check: ({ data, ownData, ownReading, start }, signal) =>
      checkData({ model, data, dataName, ownData, ownReading, start, scratch }, signal),
    async record(content, age) {
      const text = new TextDecoder().decode(await readIfThere(disk, record));
      const [, recorded, since, kindBefore = ''] = /^(\w+) (\d+)( sent)?$/.exec(text) ?? [];
      if (recorded === content && kindBefore === kind && Number(since) <= age) return { firstAge: Number(since) };
      await replaceFile(disk, record, Buffer.from(`${content} ${age}${kind}`));
      return { firstAge: age, isFallback: kindBefore !== '' && kind === '' };
    },
  };
}

/**
 * A digest of the own data and of how they are read. It is never sent. For folders and large files the mark stands for the content,
 * since their sampled digests miss a corrected label.
 */
export function contentOf({ data, ownData = data, ownReading = {} }: LoadedData, mark: string): string {
  const hash = createHash('sha256').update(JSON.stringify(ownReading));
  for (const part of 'records' in ownData ? [ownData.records, ownData.labels] : [ownData])
    hash.update(part instanceof Uint8Array ? part : mark);
  return hash.digest('hex');
}
