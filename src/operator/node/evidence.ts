import { NODE_CONDITIONS, REASONS, shortCid, type ValidatorNodeStatus } from '../../api/index.ts';
import { isProof } from '../network/weights.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import type { NodeWorld } from './world.ts';

/** Proof of a double vote, as the status records it. */
export type RecordedEvidence = NonNullable<ValidatorNodeStatus['evidence']>;

/**
 * Evidence against the present stake key. What the status has recorded stays, even if no validator reports it any more; with another stake key it
 * no longer matters.
 * @param publicKey the present stake key
 */
export function evidenceOf({ node, evidence }: NodeWorld, publicKey: string | undefined): RecordedEvidence | undefined {
  const recorded = node.status?.evidence;
  if (isProof(recorded, publicKey)) return recorded;
  return evidence === undefined || evidence.publicKey !== publicKey
    ? undefined
    : { ...evidence, versions: [...evidence.versions] };
}

/**
 * @param validator name of the ValidatorNode
 * @param isUserProvidedKey whether the spec names the Secret of the stake key
 */
export function trustedCondition(
  evidence: RecordedEvidence | undefined,
  validator: string,
  isUserProvidedKey: boolean,
): DesiredCondition {
  if (evidence === undefined)
    return trueCondition(NODE_CONDITIONS.Trusted, REASONS.Reconciled, 'There is no evidence against its stake key.');
  const { id, model, height, versions } = evidence;
  return falseCondition(
    NODE_CONDITIONS.Trusted,
    REASONS.DoubleVote,
    `Its stake key has signed two versions of model ${model} for height ${height}: ${versions.map(shortCid).join(' and ')}. ` +
      'Other validators have stopped trusting it, and waiting does not change that. Find out why first: the key may also be in use elsewhere, ' +
      'or an old copy of its volume was restored. ' +
      (isUserProvidedKey
        ? 'Then name a Secret with a new key in spec.stake.keySecretRef. '
        : `Then give it a new key: murmur key revoke ${validator}. `) +
      `To see the proof: murmur evidence get ${id}`,
  );
}
