/** The terms under which a model was trained. Pure. */
import type { AgreedModel, Agreement, SignedAgreement } from '../../../network/joint/index.ts';

export interface Terms {
  readonly agreement: Agreement;
  /** As that agreement has it. */
  readonly model: AgreedModel;
}

/** The agreements that have had a model since it last started, the oldest first. */
export const termsOf = ({ uid }: Pick<AgreedModel, 'uid'>, chain: readonly SignedAgreement[]): readonly Terms[] =>
  chain.flatMap(({ agreement }) =>
    agreement.models.filter((one) => one.uid === uid).map((model) => ({ agreement, model })),
  );
