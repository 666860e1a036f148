import { ACCUSATION_REASONS, NODE_CONDITIONS, REASONS, shortCid, type ValidatorNodeStatus } from '../../api/index.ts';
import { OF_ROUND } from '../../network/trust/index.ts';
import { isProof } from '../objects/stake.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import type { Conviction } from '../reports/confirmed-convictions.ts';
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

/** The same for an accusation. It has a field of its own, since older releases take `evidence` for a double vote. */
export function convictionOf({ node, conviction }: NodeWorld, publicKey: string | undefined): Conviction | undefined {
  return [node.status?.conviction, conviction].find((one) => one !== undefined && one.publicKey === publicKey);
}

/**
 * @param validator name of the ValidatorNode
 * @param isUserProvidedKey whether the spec names the Secret of the stake key
 */
export function trustedCondition(
  evidence: RecordedEvidence | Conviction | undefined,
  validator: string,
  isUserProvidedKey: boolean,
): DesiredCondition {
  if (evidence === undefined)
    return trueCondition(NODE_CONDITIONS.Trusted, REASONS.Reconciled, 'There is no evidence against its stake key.');
  const { reason, what, causes } = offenceOf(evidence);
  return falseCondition(
    NODE_CONDITIONS.Trusted,
    reason,
    `${what} Other validators have stopped trusting it, and waiting does not change that. Find out why first: ${causes}. ` +
      (isUserProvidedKey
        ? 'Then name a Secret with a new key in spec.stake.keySecretRef. '
        : `Then give it a new key: murmur key revoke ${validator}. `) +
      `To see the proof: murmur evidence get ${evidence.id}`,
  );
}

const twoNotes = (model: string): string => `two different offers or votes for one turn of a round of model ${model}`;

function offenceOf(evidence: RecordedEvidence | Conviction) {
  const { model } = evidence;
  if ('versions' in evidence) {
    const { height, versions } = evidence;
    const signed = model.endsWith(OF_ROUND)
      ? twoNotes(model.slice(0, -OF_ROUND.length))
      : `two versions of model ${model} for height ${height}: ${versions.map(shortCid).join(' and ')}`;
    return {
      reason: REASONS.DoubleVote,
      what: `Its stake key has signed ${signed}.`,
      causes: 'the key may also be in use elsewhere, or an old copy of its volume was restored',
    };
  }
  const reason = ACCUSATION_REASONS.find((one) => one === evidence.reason) ?? REASONS.FalseClaim;
  const signed = {
    FalseClaim: `an update of model ${model} that gives another result when it is repeated`,
    ForgedAnswer: `an answer of model ${model} that the certified version does not give`,
    DoubleNote: twoNotes(model),
    FalseSum: `a sum in a round of model ${model} that does not follow from its terms`,
  };
  const causes = 'it may run a changed image, or somebody else may have its identity key';
  return { reason, what: `It has signed ${signed[reason]}.`, causes };
}
