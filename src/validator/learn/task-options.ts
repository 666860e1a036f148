import type { OnDataProgress } from '../../ml/data/index.ts';
import type { CheckpointStore, Snapshot } from '../../ml/learning/index.ts';
import type { TrainingModel } from '../../network/membership/index.ts';
import type { LearnerHooks } from '../hooks.ts';
import type { Problems } from '../problems.ts';
import type { DataWatch } from './data/data-watch.ts';
import type { OwnFiles } from './data/own/own-files.ts';
import type { SplitKeeper } from './data/split/split-keeper.ts';
import type { Vetting } from './data/vetting.ts';
import type { LoadedData, StartLearnerOptions } from './learner/start-learner.ts';
import type { NeighbourOptions } from './loops/build-loop.ts';
import type { CommonTask } from './loops/common-rounds/build-common-loops.ts';
import type { TrainingLoop } from './loops/training-loop.ts';
import type { RunKeeper } from './run/run-keeper.ts';
import type { ModelProgress } from './task-progress.ts';

/** What a model task needs; shared by all tasks of a validator. */
export interface ModelTaskOptions
  extends Omit<StartLearnerOptions, 'resume' | 'onUnusable' | 'onProgress'>,
    NeighbourOptions {
  /** Where checkpoints of the model are kept; asked for once. */
  readonly checkpoints: (model: TrainingModel) => Pick<CheckpointStore, 'save' | 'load'>;
  readonly loadData: (model: TrainingModel, signal: AbortSignal, onProgress: OnDataProgress) => Promise<LoadedData>;
  /** Notices changes of the data; absent: they are read only at the start. */
  readonly watchData?: (model: TrainingModel) => DataWatch;
  /** The same for the validator's own data. */
  readonly ownFiles?: (model: TrainingModel) => OwnFiles | undefined;
  /** Remembers the held-out rows; absent: rows are split by position. */
  readonly split?: (model: TrainingModel) => SplitKeeper;
  /** Absent: all validators leave the values of few people out of versions. */
  readonly vetting?: () => Vetting;
  /** The newest certified version that neighbours know, if its age is above `age`. */
  readonly catchUp: (model: TrainingModel, age: number, signal: AbortSignal) => Promise<Snapshot | undefined>;
  /** The age from which a model counts its updates after its versions were lost; 0 at other times. */
  readonly startAge?: (uid: string) => number;
  /** Chooses the weights that a new run goes on from; absent: the last ones. */
  readonly runs?: (model: () => TrainingModel) => RunKeeper;
  /** The age has grown; called after every update. */
  readonly aged: (task: { readonly model: TrainingModel; readonly progress: ModelProgress }) => void;
  /** Whether validators may take turns with evaluations on the test rows. Default: each makes its own. */
  readonly sharesEvaluations?: () => boolean;
  /** The model has its first figures, which the operator waits for. */
  readonly onFirstFigures?: () => void;
  /** See the event `finished`. */
  readonly onFinished?: () => void;
  /** Needed for Models with `learning.commonRounds`. */
  readonly commonLoop?: (task: CommonTask) => TrainingLoop;
  readonly hooks?: readonly LearnerHooks[];
  readonly problems: Problems;
}
