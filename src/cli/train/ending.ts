/** Decides from the status of a Model whether its training has ended, and what has become of the last version. Pure. */
import {
  findCondition,
  hasCommonRounds,
  hasSecureSum,
  isServed,
  MODEL_CONDITIONS,
  type Model,
  REASONS,
  specOf,
} from '../../api/index.ts';
import { hasLostVersion } from '../../client/cluster/lost-version.ts';
import { isServedByAll, servingText } from '../versions/serving-watch.ts';
import { candidateOf, hasHistory, pinOf } from '../versions/stored.ts';

export type Ending =
  /** All validators answer with the best version, or with the weights in training. */
  | { readonly is: 'served' }
  /** The gate keeps it from answering. */
  | { readonly is: 'heldBack' }
  /** Another version is pinned. */
  | { readonly is: 'pinned' }
  /** The gate has not decided, or not all validators have loaded it. */
  | { readonly is: 'waiting'; readonly text: string };

/** An edited Model may also stop for another reason than a plateau, or have no validation rows that could show one. */
export function hasStopped(model: Model): boolean {
  const [improving, learning] = [MODEL_CONDITIONS.Improving, MODEL_CONDITIONS.Learning].map((type) =>
    findCondition(model, type),
  );
  if (model.status?.version === undefined || hasLostVersion(model)) return false;
  // Until a validator has read a new own file, the status shows the plateau of the earlier one.
  const hasReadFile = findCondition(model, MODEL_CONDITIONS.Ready)?.status === 'True' && Boolean(model.status?.updates);
  if (model.spec.data?.ownFiles !== undefined && !hasReadFile) return false;
  if (learning?.reason === REASONS.TargetReached || learning?.reason === REASONS.PrivacyBudgetSpent) return true;
  // A secure sum also ends when one owner has nothing left to train, or for harm.
  if (hasSecureSum(model.spec) && model.status.commonRounds?.final === true) return true;
  const { earlyStopping, privacy } = specOf(model).learning;
  // Rounds that nothing ends are never final, so they are followed up to their plateau.
  if (hasCommonRounds(specOf(model)) && (earlyStopping ?? privacy) !== undefined)
    return model.status.commonRounds?.final === true;
  if (model.spec.learning.epochs !== undefined)
    return learning?.reason === REASONS.EpochsCompleted || learning?.reason === REASONS.EarlyStopped;
  return improving === undefined || improving.reason === REASONS.Plateau;
}

/** The CID of the version whose figures are shown; undefined for whatever answers. Validators of release 0.4.0 evaluate no other. */
export function finalVersionOf(model: Model): string | undefined {
  const { policy } = model.status?.serving ?? {};
  return policy === 'best' || (policy === 'pinned' && hasHistory(model)) ? candidateOf(model)?.cid : undefined;
}

/** For a Model whose training has stopped. */
export function endingOf(model: Model): Ending {
  const { servedVersion, heldBack, serving } = model.status ?? {};
  const best = candidateOf(model);
  if (serving === undefined || serving.policy === 'latest' || best === undefined) return { is: 'served' };
  if (servedVersion?.cid === best.cid)
    return isServedByAll(model)
      ? { is: 'served' }
      : { is: 'waiting', text: `${servingText(model)} serve version ${best.age}` };
  if (serving.policy === 'pinned') return { is: 'pinned' };
  if (heldBack === undefined) return { is: 'waiting', text: `validators are loading version ${best.age}` };
  const isDecided = heldBack.cid === best.cid && findCondition(model, MODEL_CONDITIONS.Promoted)?.status === 'False';
  return isDecided ? { is: 'heldBack' } : { is: 'waiting', text: `the gate is comparing version ${best.age}` };
}

/** For a Model with code. Undefined while it trains. */
export function codeEndingOf(model: Model): Ending | undefined {
  const { version, heldBack } = model.status ?? {};
  const { reason } = findCondition(model, MODEL_CONDITIONS.Learning) ?? {};
  // An edited Model may also stop at its target, or early.
  const stops = [REASONS.TargetReached, REASONS.EarlyStopped, REASONS.PrivacyBudgetSpent];
  const isStopped = version !== undefined && stops.some((one) => one === reason);
  if (reason !== REASONS.RoundsCompleted && reason !== REASONS.StoppedForHarm && !isStopped) return undefined;
  if (pinOf(model) !== undefined) return { is: 'pinned' };
  const { status = 'True' } = findCondition(model, MODEL_CONDITIONS.Promoted) ?? {};
  if (status === 'True') return isServed(model) ? servedEndingOf(model) : { is: 'served' };
  const best = candidateOf(model);
  return status === 'False' && heldBack?.cid === best?.cid
    ? { is: 'heldBack' }
    : { is: 'waiting', text: `the gate is comparing version ${best?.age}` };
}

/** The status counts the validators that answer only from the moment at which the Model has its condition Serving. */
function servedEndingOf(model: Model): Ending {
  const ending = endingOf(model);
  const isLoading = ending.is === 'served' && findCondition(model, MODEL_CONDITIONS.Serving)?.status !== 'True';
  const answers = model.status?.serving?.validators?.total !== 0;
  return isLoading && answers ? { is: 'waiting', text: 'the serving pods of the code are starting' } : ending;
}
