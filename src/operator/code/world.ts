import { LABELS } from '../../api/index.ts';
import type { Existing, Pod } from '../../lib/kube/index.ts';
import type { Model, ValidatorNode } from '../kinds.ts';
import type { GlobalPodSetting } from '../node/pod-settings.ts';

/** A validator that is selected to train the Model, or a validator or server that is to serve it. */
export interface Trainer {
  readonly node: ValidatorNode;
  /** The claims that its own pod mounts, and that only one Node can mount at a time. */
  readonly exclusiveClaims: ReadonlySet<string>;
  /** It reports that it has ended the run of the present spec. */
  readonly hasEnded: boolean;
}

/** Names of the objects in a namespace that no training pod may use. */
export interface Protected {
  readonly secrets: ReadonlySet<string>;
  readonly claims: ReadonlySet<string>;
  /** A cloud can give a role to the pods of an account, also if they have no token for the Kubernetes API. */
  readonly serviceAccounts: ReadonlySet<string>;
}

/** Everything known at one moment about the training pods of one Model, or about the serving pods of one of its predictors. */
export interface CodeWorld {
  readonly model: Model;
  readonly code: NonNullable<Model['spec']['code']>;
  /** The id of the predictor. Absent for training pods. */
  readonly predictor?: string;
  readonly trainers: readonly Trainer[];
  /** All such pods with the label of the Model, also those that are being deleted. */
  readonly pods: readonly Existing<Pod>[];
  /** Absent while the Model has no token. */
  readonly tokenDigest: string | undefined;
  /** The charter has the Model with this token, so validators will admit its pods. */
  readonly isChartered: boolean;
  readonly protected: Protected;
  /** `image` is the default image of validators. */
  readonly setting: GlobalPodSetting & { readonly image: string };
  /** Unix ms. */
  readonly now: number;
}

export const purposeOf = ({ predictor }: Pick<CodeWorld, 'predictor'>) =>
  predictor === undefined ? 'training' : 'serving';

export const validatorOf = ({ metadata: { labels } }: Pod): string | undefined =>
  labels?.[LABELS.trainingFor] ?? labels?.[LABELS.servingFor];
