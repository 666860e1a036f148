import type { WireError } from '../../../lib/threads/index.ts';
import type { BackendName, LearnerLog } from '../../learning/index.ts';
import type {
  BaseInfo,
  BaseUse,
  CompletionPiece,
  Encoded,
  Pass,
  PassResult,
  QueueState,
  Tokenized,
  TrainedWeights,
  Work,
} from '../types.ts';

/** `workerData` of the worker for pretrained models. */
export interface PretrainedWorkerOptions {
  readonly backend?: BackendName | undefined;
  /** Bytes. */
  readonly memoryLimit: number;
}

/** Messages to the worker. `weights` names what `hold` has sent, and `job` one piece of work. */
export type Command =
  | { readonly kind: 'hold'; readonly weights: number; readonly use: BaseUse; readonly trained?: TrainedWeights }
  | { readonly kind: 'drop'; readonly weights: number }
  | { readonly kind: 'start'; readonly job: number; readonly weights: number; readonly work: Work }
  | { readonly kind: 'cancel'; readonly job: number }
  | { readonly kind: 'passed'; readonly pass: number; readonly output: PassResult }
  | { readonly kind: 'trim' }
  | { readonly kind: 'close' };

export type Result = BaseInfo | Encoded | CompletionPiece | Tokenized;

/** Messages of the worker. */
export type Notice =
  | { readonly kind: 'result'; readonly job: number; readonly result: Result; readonly isLast: boolean }
  | { readonly kind: 'failed'; readonly job: number; readonly error: WireError }
  /** It is answered with `passed`, or the job is cancelled. */
  | { readonly kind: 'pass'; readonly job: number; readonly pass: number; readonly request: Pass }
  /** An encoder has computed this many inputs together. */
  | { readonly kind: 'batch'; readonly inputs: number }
  | { readonly kind: 'queue'; readonly state: QueueState }
  | { readonly kind: 'log'; readonly entry: Parameters<LearnerLog> };
