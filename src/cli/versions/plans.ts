/** What a rollback and a promotion change in a Model. Pure. See ADR 97. */
import {
  ANNOTATIONS,
  agreedUidOf,
  isTrained,
  type Model,
  type StoredVersionStatus,
  specOf,
  stalePromotionOf,
} from '../../api/index.ts';
import { failed, usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import { heldBackText, versionText } from './figures.ts';
import { versionsTable } from './listing.ts';
import {
  candidateOf,
  hasHistory,
  isRolledBack,
  numberOf,
  pinOf,
  previousVersionOf,
  storedVersionNamed,
} from './stored.ts';

/** A merge patch of a Model, in which null removes a field. */
export interface ModelPatch {
  readonly metadata?: { readonly annotations: Readonly<Record<string, string | null>> };
  readonly spec: object;
}

/** The version that a command waits for. */
export type Goal =
  /** Exactly this one. */
  | { readonly is: 'pinned'; readonly cid: string }
  /** The one with this number, or a better one that training has found since. */
  | { readonly is: 'best'; readonly from: number }
  /** The weights in training. */
  | { readonly is: 'latest' };

export interface Plan {
  /** What is done, or why nothing is. */
  readonly says: readonly string[];
  /** Absent if the Model stays as it is. */
  readonly patch?: ModelPatch;
  /** Absent if there is nothing to wait for. */
  readonly goal?: Goal;
}

export interface PlanOptions {
  /** The flags that select the cluster, for advice. */
  readonly where: string;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

export interface RollbackOptions extends PlanOptions {
  /** A number or a CID. Default: the version that answered before the present one. */
  readonly to?: string | undefined;
  /** Whether training goes on from that version too. */
  readonly train?: boolean | undefined;
}

/**
 * A second `kubectl rollout undo` undoes the first one. Here that would bring back the bad version whenever a script or a person repeats
 * the command after a timeout. So a rollback that is in force stays, and only `to` goes further.
 * @throws CommandError
 */
export function planRollback(model: Model, options: RollbackOptions): Plan {
  const { name } = model.metadata;
  const { to, train, where } = options;
  const { heldBack, servedVersion } = model.status ?? {};
  if (!isTrained(model.spec))
    throw usageError(
      `The Model ${name} has no data, so it has only one version.`,
      'Create another Model for another base.',
    );
  if (train) checkResumable(model);
  if (to === undefined && heldBack !== undefined && pinOf(model) === undefined) {
    const pinIt = `murmur rollback ${name} --to ${servedVersion?.age ?? 'NUMBER'} --train ${where}`;
    const advice = train ? [`To train on from the version that answers: ${pinIt}`] : [];
    return { says: [...heldBackText(model), 'There is nothing to roll back, so nothing was changed.', ...advice] };
  }
  const present = isRolledBack(model) ? pinOf(model) : undefined;
  const target = targetOf(model, to ?? present, options);
  const goal: Goal = { is: 'pinned', cid: target.cid };
  const resumes = train === true && model.spec.learning.resumeFrom !== target.cid;
  if (target.cid === present && !resumes) {
    const further = `To go to another version, add --to with a number from: murmur versions ${name} ${where}`;
    return { says: [`The Model ${name} is rolled back to version ${target.age} already.`, further], goal };
  }
  const instead =
    servedVersion === undefined || servedVersion.cid === target.cid
      ? ''
      : ` from version ${versionText(model, servedVersion)}`;
  return {
    says: [
      `Rolling ${name} back${instead} to version ${versionText(model, target)}.`,
      ...(train ? ['Training goes on from its weights, with the data that the Model has now.'] : []),
    ],
    patch: pinPatch(model, target.cid, resumes),
    goal,
  };
}

/** The operator would remove `learning.resumeFrom` from these Models again, or not know it. */
function checkResumable(model: Model): void {
  const { name, annotations } = model.metadata;
  const refuse = (why: string): never => {
    throw usageError(`--train cannot be used, since ${why}.`, 'Leave it out, to change only which version answers.');
  };
  if (annotations?.[ANNOTATIONS.job] !== undefined) refuse(`the buyer of a job decides how ${name} is trained`);
  if (agreedUidOf(model) !== undefined) refuse(`the owners of a joint network train ${name} together`);
  if (model.status?.version !== undefined && !hasHistory(model)) refuse('the operator is older than release 0.5.0');
}

function targetOf(model: Model, wanted: string | undefined, { now, where }: PlanOptions): StoredVersionStatus {
  const { name } = model.metadata;
  const target = wanted === undefined ? previousVersionOf(model) : storedVersionNamed(model, wanted);
  if (target !== undefined) return target;
  const list = versionsTable(model, { now });
  if (list.length === 0) throw failed(`The Model ${name} has no stored version.`, `See why: murmur status ${where}`);
  const withList = (sentence: string): string => [`${sentence} These are stored:`, ...list].join('\n  ');
  const fix = `Choose one of them: murmur rollback ${name} --to NUMBER ${where}`;
  if (wanted !== undefined) throw usageError(withList(`The Model ${name} has no version ${printable(wanted)}.`), fix);
  throw failed(withList(`The Model ${name} has no version that answered before a change of data or spec.`), fix);
}

function pinPatch(model: Model, cid: string, resumes: boolean): ModelPatch {
  const { version = model.status?.serving?.policy, gate } = model.spec.serving ?? {};
  // What an earlier rollback has recorded counts only while its pin is in place.
  const hasOutdatedRecord = !isRolledBack(model) && recordedPolicyOf(model) !== undefined;
  const before = version === 'latest' ? version : hasOutdatedRecord ? null : undefined;
  return {
    metadata: {
      annotations: {
        [ANNOTATIONS.rolledBackTo]: cid,
        ...(before !== undefined && { [ANNOTATIONS.rolledBackFrom]: before }),
      },
    },
    spec: {
      // Otherwise the promoted version would pass the gate again as soon as the pin is removed.
      serving: { version: cid, ...(gate?.promoted !== undefined && { gate: { promoted: null } }) },
      ...(resumes && { learning: { resumeFrom: cid } }),
    },
  };
}

const recordedPolicyOf = ({ metadata }: Model): string | undefined =>
  metadata.annotations?.[ANNOTATIONS.rolledBackFrom];

/** A gate that was written during the rollback rules out `latest`. */
const returnsToLatest = (model: Model): boolean =>
  isRolledBack(model) &&
  recordedPolicyOf(model) === 'latest' &&
  (model.spec.serving?.gate === undefined || model.spec.serving.gate.enabled === false);

type Version = Pick<StoredVersionStatus, 'cid' | 'age'>;

/** If the spec has the number of the version already, as a stale one, only its CID shows that it is meant now. */
const promotionMarks = (model: Model, { cid, age }: Version): Record<string, string> =>
  stalePromotionOf(model) === age ? { [ANNOTATIONS.promotedVersion]: cid } : {};

const annotating = (annotations: Record<string, string | null>): Pick<ModelPatch, 'metadata'> =>
  Object.keys(annotations).length > 0 ? { metadata: { annotations } } : {};

/** Removes the pin, and the marks of a rollback. @param promoted a version that is to pass the gate */
export function unpinPatch(model: Model, promoted?: Version): ModelPatch {
  const marks = [ANNOTATIONS.rolledBackTo, ANNOTATIONS.rolledBackFrom].filter(
    (key) => model.metadata.annotations?.[key] !== undefined,
  );
  return {
    ...annotating({
      ...Object.fromEntries(marks.map((key) => [key, null])),
      ...(promoted && promotionMarks(model, promoted)),
    }),
    spec: {
      serving: {
        version: returnsToLatest(model) ? 'latest' : 'best',
        ...(promoted !== undefined && { gate: { promoted: promoted.age } }),
      },
    },
  };
}

export interface PromotionOptions extends PlanOptions {
  /** The number or CID of the version that the user has looked at. No other one is promoted. */
  readonly expected?: string | undefined;
}

/** Serves the held-back version, or removes a pin. @throws CommandError */
export function planPromotion(model: Model, options: PromotionOptions): Plan {
  const { name } = model.metadata;
  const { heldBack, servedVersion } = model.status ?? {};
  const pin = pinOf(model);
  if (pin !== undefined) return planUnpinning(model, pin, options);
  if (heldBack !== undefined) {
    checkExpected(model, heldBack, options);
    return {
      says: [...heldBackText(model), `Promoting version ${heldBack.age}.`],
      patch: {
        ...annotating(promotionMarks(model, heldBack)),
        spec: { serving: { gate: { promoted: heldBack.age } } },
      },
      goal: { is: 'best', from: heldBack.age },
    };
  }
  checkExpected(model, servedVersion, options);
  const nothing = `There is nothing to promote: no version of ${name} is held back or pinned.`;
  // A promotion that has timed out is waited for again.
  const isPromoted = servedVersion !== undefined && servedVersion.age === model.spec.serving?.gate?.promoted;
  return { says: [nothing], ...(isPromoted && { goal: { is: 'best', from: servedVersion.age } }) };
}

function planUnpinning(model: Model, pin: string, options: PromotionOptions): Plan {
  const ending = `${isRolledBack(model) ? 'Ending the rollback to' : 'Removing the pin of'} version ${numberOf(model, pin)}`;
  if (returnsToLatest(model)) {
    checkExpected(model, undefined, options);
    return {
      says: [`${ending}, so that the weights in training answer again.`],
      patch: unpinPatch(model),
      goal: { is: 'latest' },
    };
  }
  const best = candidateOf(model);
  checkExpected(model, best, options);
  if (best === undefined) return { says: [`${ending}. The Model has no version yet.`], patch: unpinPatch(model) };
  return {
    says: [`${ending}, and promoting version ${versionText(model, best)}.`],
    patch: unpinPatch(model, !returnsToLatest(model) && specOf(model).serving?.gate ? best : undefined),
    goal: { is: 'best', from: best.age },
  };
}

function checkExpected(
  { metadata: { name } }: Model,
  version: Version | undefined,
  { expected, where }: PromotionOptions,
): void {
  if (expected === undefined || (version !== undefined && [version.cid, String(version.age)].includes(expected)))
    return;
  const actual = version === undefined ? 'no stored version would answer' : `the best version is ${version.age}`;
  throw failed(
    `Version ${printable(expected)} of ${name} was not promoted, since ${actual}.`,
    `Look again: murmur versions ${name} ${where}`,
  );
}
