import type { CharterModel } from '../../network/membership/index.ts';
import type { ProblemReport } from '../../network/overlay/index.ts';
import type { BaseModel, ModelDescription } from '../learning/index.ts';
import type { LoadedVersion, LoadedVersionsOptions, StoredWeights } from './loaded-versions.ts';
import type { Call, Servable, Training, VersionName } from './types.ts';

/** What differs between serving layers, a pretrained model and own code. Most optional members are about the base. */
export interface ModelWeights extends Pick<LoadedVersionsOptions, 'loadInPod'> {
  /** Why nothing can answer. */
  readonly problem?: ProblemReport | undefined;
  /** The base has not been loaded yet, or no pod of the code has joined, so it is not known whether it can answer. */
  readonly isUnchecked?: boolean | undefined;
  /** Whether it can still be used after the charter or the base may have changed. */
  fits(model: CharterModel, base: BaseModel | undefined): boolean;
  /** The base, if the call names it. */
  named?(call: Pick<Call, 'version' | 'cid'>): Servable | undefined;
  /** What answers before the first version, and with the policy `latest`; undefined while that is not loaded. */
  servable(training: Training | undefined, model: CharterModel): Servable | undefined;
  /** Why nothing answers without a version, if the weights in training never do. */
  whyNone?(model: CharterModel): string;
  /** For manifests of format 1, which have no description. */
  description(training: Training | undefined): ModelDescription | undefined;
  load(stored: StoredWeights): LoadedVersion | Promise<LoadedVersion>;
  /** Looks for a problem. Call it about once a second, also without requests. */
  check?(): void;
  /** Keeps what `answering` needs up to date, and unloads the rest. Never rejects. */
  refresh(training: Training | undefined, answering: VersionName | undefined): Promise<void>;
  /** Unloads all but the versions. */
  unload(): void;
}
