import type { DataLimits } from '../ml/data/index.ts';
import type { Reach } from '../ml/downloads/index.ts';
import type { Charter } from '../network/membership/index.ts';

/** What the model of a stranger may use. Its spec cannot show the sizes of files, nor where their addresses lead. */
export interface ModelLimits {
  readonly hosts: readonly string[];
  /** Undefined if the policy is gone. */
  readonly maxWeights: number | undefined;
  readonly data: DataLimits;
  /** Of all files of a pretrained model. */
  readonly baseBytes: number;
}

/** Only a Model that is known to be our own may download from anywhere. In a joint network, any owner may have written the spec. */
export function reachOf(charter: Charter | undefined, uid: string, limits: ModelLimits | undefined): Reach {
  const isOwn = charter?.joint === undefined && charter?.models.some((model) => model.uid === uid);
  return limits?.hosts ?? (isOwn ? 'anywhere' : 'public');
}
