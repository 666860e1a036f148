import type { LayerRange } from '../../../api/index.ts';
import type { BackendName, LearnerLog } from '../../learning/index.ts';
import type { StageCall, StageResult } from '../../pipeline/index.ts';
import type { BaseUse } from '../types.ts';

/** `workerData` of the worker for stages. */
export interface StageWorkerOptions {
  readonly backend?: BackendName | undefined;
}

/** One stage of one model. */
export interface StageUse extends BaseUse {
  readonly layers: LayerRange;
  /** Whether there is memory for a packed copy of its weights, which is faster. */
  readonly isPacked: boolean;
}

/** `stage` names what `load` has loaded. `driver` is a peer id. */
export type StageCommand =
  | { readonly kind: 'load'; readonly stage: string; readonly use: StageUse }
  | { readonly kind: 'unload'; readonly stage: string }
  | { readonly kind: 'limit'; readonly sessionBytes: number }
  | {
      readonly kind: 'call';
      readonly stage: string;
      readonly driver: string;
      readonly session: number;
      readonly call: StageCall;
    };

export interface StageAnswer {
  readonly result: StageResult;
  /** The time of computing, without the queue. */
  readonly milliseconds: number;
  /** The open sessions of the stage. */
  readonly sessions: number;
}

export type StageNotice = Parameters<LearnerLog>;
