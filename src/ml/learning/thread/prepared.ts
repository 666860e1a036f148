import { type Dataset, type Examples, fileNameOf, notData, type ReadContext, type Tables } from '../../data/index.ts';
import type { LoadModelOptions } from '../../pretrained/index.ts';
import type { ModelSize } from '../model/job-size.ts';
import type { Blueprint } from '../rounds/setup.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import type { BackendName, BaseModel, LearnerInit, LearnerLog, ModelInput, TrainingBackend } from '../types.ts';
import type { BlockingPort } from './blocking-call.ts';
import type { HeldOutRows } from './held-out-rows.ts';
import type { Schedule } from './lora/schedule.ts';
import type { Oversight } from './oversight.ts';

/** See LearnerInit. */
export interface EngineOptions
  extends Pick<
    LearnerInit,
    | 'model'
    | 'partition'
    | 'data'
    | 'dataName'
    | 'ownData'
    | 'ownReading'
    | 'start'
    | 'isUntrained'
    | 'base'
    | 'embeddings'
    | 'scaling'
    | 'encoding'
    | 'targetScaling'
    | 'schema'
    | 'isPublic'
    | 'scratch'
    | 'limits'
    | 'maxWeights'
    | 'resume'
    | 'split'
    | 'audit'
    | 'onProgress'
  > {
  /** Leads to `LearnerInit.pipeline`. */
  readonly pipelinePort?: BlockingPort | undefined;
  /** LearnerInit.backend. It chooses the executor of a pretrained model. */
  readonly wantedBackend?: BackendName | undefined;
  /** Called before the layers are allocated. It can throw to prevent that. */
  readonly onSize?: (size: ModelSize) => void;
  readonly log?: LearnerLog | undefined;
  /** The most bytes of start states to keep for audits. Default: all of `stateBudget`. */
  readonly stateBudget?: (() => number) | undefined;
  /** Milliseconds, never going back. Default: the real time. */
  readonly now?: (() => number) | undefined;
  /** CPU time of this thread. Default: the real one. */
  readonly cpuMilliseconds?: (() => number) | undefined;
}

/** What the preparation of a pretrained model needs besides the options. */
export interface PretrainedContext extends ReadContext {
  readonly base: BaseModel;
  /** Has the `quantize` of the spec. */
  readonly load: LoadModelOptions;
}

/** The data and the model that an Engine trains. It owns them from then on. */
export interface Prepared {
  /** The options with the spec that is in effect. */
  readonly options: EngineOptions;
  readonly tables: Tables;
  readonly split: HeldOutRows;
  readonly compiled: Compiled;
  /** A second instance of the model, for `learning.baseline`. */
  readonly copy?: Compiled | undefined;
  readonly backend: TrainingBackend;
  /** Why the pretrained base is not computed exactly although it is audited. `compiled` knows only about itself. */
  readonly inexact?: string | undefined;
  /** Default: what the tables describe. */
  readonly input?: ModelInput;
  /** See ModelInput. */
  readonly isVetted?: boolean;
  /** How workers build the same model. Absent if they cannot. */
  readonly blueprint?: Blueprint;
  /** Default: fullOversight. */
  readonly oversight?: Oversight;
  /** The time of a step is in proportion to this. Absent where all batches take equally long. */
  readonly lengthOf?: (batch: Examples) => number;
  /** Present with `learning.epochs`. */
  readonly epochs?: Pick<Schedule, 'firstAge' | 'lastAge' | 'follow' | 'past'>;
}

export function closeTables({ shared, own }: Tables): void {
  shared.close();
  own?.close();
}

/** Wraps a table to report progress while it is read. Scanning a large one takes minutes. */
export function withProgress(table: Dataset, { model, dataName, onProgress }: EngineOptions): Dataset {
  if (onProgress === undefined) return table;
  const progress = {
    file: notData(dataName ?? fileNameOf(model.spec.data.source)),
    step: 'preparing',
    rows: table.rows,
  } as const;
  return {
    ...table,
    read(rows) {
      onProgress(progress);
      return table.read(rows);
    },
  };
}
