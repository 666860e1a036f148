import type { CID } from 'multiformats/cid';
import type { Snapshot } from '../../ml/learning/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import type { Certificate } from '../../network/trust/index.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { TrainingRun } from './run/training-run.ts';
import type { Outcome } from './stopping/target-verdict.ts';

/** What training needs of the versions that validators vote on. `Versions` of versions/versions.ts provides it. */
export interface CertifiedVersions {
  readonly stored: StoredVersions;
  readonly reports: {
    of(model: CharterModel): Pick<ModelReport, 'best'>;
    isComplete(model: CharterModel): boolean;
    outcomeOf(cid: CID, run: TrainingRun): Outcome;
  };
  /** The newest certificate of a model. */
  latest(uid: string): Certificate | undefined;
  /** The age of a model has grown, so a new version may be due. */
  advance(uid: string, age: number): void;
  /** Has the last weights of a run certified at a height that no update will reach. */
  certifyLast(uid: string, height: number): void;
  /** The weights of the newest certified version, if its age is above `age`. */
  catchUp(model: CharterModel, age: number, signal: AbortSignal): Promise<Snapshot | undefined>;
}
