import { dropOldest } from '../../lib/base/index.ts';
import type { Change, Pod } from '../../lib/kube/index.ts';
import { readLastVotes } from '../../network/trust/index.ts';
import { isPodTerminal, stakeKeyOf } from '../objects/pod.ts';

/** Maximum number of signers that are remembered: those of a large network that is replaced. */
const MAX_ENTRIES = 5_000;

/** The last votes in the termination messages of signers. It is in memory only: after a restart, earlier signers are unknown. */
export class StoppedSigners {
  readonly #votes = new Map<string, ReadonlyMap<string, number>>();

  /** To be called with each change of a pod. */
  readonly onChange = ({ type, object }: Change<Pod>): void => {
    const stakeKey = stakeKeyOf(object);
    if (stakeKey === undefined) return;
    if (!isPodTerminal(object)) {
      // Another pod votes with the key now.
      if (type !== 'deleted') this.#votes.delete(stakeKey);
      return;
    }
    const signer = object.status?.initContainerStatuses?.find(({ name }) => name === 'signer');
    const message = signer?.state?.terminated?.message;
    const votes = message === undefined ? undefined : readLastVotes(message);
    if (votes === undefined) return;
    this.#votes.set(stakeKey, votes);
    dropOldest(this.#votes, MAX_ENTRIES);
  };

  /** The last height of a model that a signer voted on before it stopped; undefined if that is not known. */
  readonly lastVoteOf = (stakeKey: string, model: string): number | undefined => this.#votes.get(stakeKey)?.get(model);
}
