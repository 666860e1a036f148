import type { Model, ModelShard, Network, ValidatorNode } from '../../kinds.ts';
import type { KeptModel } from '../../objects/kept-model.ts';

/** The network that a volume was used in. */
export interface Keeping {
  readonly models: readonly Model[];
  /** The records of private and agreed Models, whether these still exist or not. */
  readonly records: readonly KeptModel[];
  readonly network: Network | undefined;
  /** Its validators that are not deleted, nor about to be with their fleet, nor scaled to zero. */
  readonly staying: readonly ValidatorNode[];
  readonly shardsOf: (model: Model) => readonly ModelShard[];
  /** Whether the charter has the model with this uid. Nobody hands the versions of others over. */
  readonly isChartered: (uid: string) => boolean;
}
