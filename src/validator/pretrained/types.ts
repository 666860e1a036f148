import type { BaseModel } from '../../ml/learning/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ProblemReport } from '../../network/overlay/index.ts';

/** How far this validator is with the base of a model. */
export type BaseState =
  | { readonly kind: 'ready'; readonly base: BaseModel }
  /** `progress` is for messages: `40 % of 90 MB from the hub`. */
  | { readonly kind: 'pending'; readonly progress: string }
  /** It is tried again after a while. */
  | { readonly kind: 'failed'; readonly problem: ProblemReport };

/** The pretrained models of the charter, as folders on this validator. */
export interface BaseSource {
  /** Undefined if the model has no `architecture.pretrained`. */
  state(model: Pick<CharterModel, 'uid'>): BaseState | undefined;
  /** Waits until the base is ready. Meanwhile its progress and problems are reported. Rejects only when it is aborted. */
  ready(model: Pick<CharterModel, 'uid'>, signal: AbortSignal): Promise<BaseModel>;
}
