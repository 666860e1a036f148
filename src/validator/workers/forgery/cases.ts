/** What evidence against a worker can still bring about under a charter. Pure. */
import { evidenceKeyOf } from '../../../market/chain/index.ts';
import { type Charter, isLiable } from '../../../network/membership/index.ts';
import type { ForgeryReport } from '../../../network/overlay/index.ts';
import type { KeptEvidence } from './store.ts';

export interface Case {
  readonly hasModel: boolean;
  /** The worker is admitted, and not marked as dropped. */
  readonly canDrop: boolean;
  readonly canRollBack: boolean;
  /** Undefined until the operator has read the deposit. */
  readonly canBurn: boolean | undefined;
}

export function caseOf(
  charter: Pick<Charter, 'models' | 'chain'> | undefined,
  { key, model: uid }: Pick<ForgeryReport, 'key' | 'model'>,
): Case {
  const model = charter?.models.find((one) => one.uid === uid);
  return {
    hasModel: model !== undefined,
    canDrop: model?.workers?.some((one) => one.dropped !== true && evidenceKeyOf(one) === key) === true,
    canRollBack: isLiable(model, key),
    canBurn: charter?.chain?.accused?.find((one) => one.key === key)?.isAtStake,
  };
}

/** Whether it may yet cost a deposit. */
export const mayBurn = ({ hasDeposit, state }: KeptEvidence, { canBurn, hasModel }: Case): boolean =>
  hasDeposit && state !== 'failed' && (canBurn ?? hasModel);

export const isOfUse = (kept: KeptEvidence, open: Case): boolean =>
  open.canDrop || open.canRollBack || mayBurn(kept, open);
