/** A report with all that follows from it. Writing and verifying both go through here, so they cannot disagree. */
import { ModelSpec } from '../../../api/index.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import { type AgreedModel, fromAgreed, isSummed } from '../../../network/joint/index.ts';
import { stretchesFor } from '../../../validator/index.ts';
import { checkReport, type MeasuredModel, type Report } from './format.ts';
import { formerOwnersOf, mayHaveCounted } from './participants.ts';
import { type Pooled, pooledOf, pooledOfSum, type Site } from './pooling.ts';
import { checkNames, InvalidReportError, type Proof, type ProvenModel, prove } from './prove.ts';
import { termsOf } from './terms.ts';

export interface StudiedModel extends ProvenModel {
  readonly agreed: AgreedModel;
  /** Undefined if only a later release can read it. */
  readonly spec: ModelSpec | undefined;
  readonly measured: MeasuredModel | undefined;
  /** Whether it has `learning.secureSum`. Then no other site has a result, and `pooled` is proven. */
  readonly isSummed: boolean;
  /** All owners in the order of the agreement, and then those that have taken part and left. */
  readonly sites: readonly Site[];
  readonly pooled: readonly Pooled[];
  /** Owners that have left, and may have shaped the weights although the signed counts lack them. */
  readonly uncounted: readonly string[];
}

export interface Study extends Proof {
  /** With `proven` and `pooled` as they follow from the rest. */
  readonly report: Report;
  readonly models: readonly StudiedModel[];
}

export const specOf = ({ spec }: AgreedModel): ModelSpec | undefined => ModelSpec.safeParse(fromAgreed(spec)).data;

/** Ignores the `proven` and `pooled` that it is given. @throws InvalidReportError, MalformedError */
export async function studyOf(given: Report): Promise<Study> {
  const proof = await prove(given.signed);
  const { proven, chain, agreement } = proof;
  const owners = agreement.owners.map(({ owner }) => owner);
  const names = agreement.models.map(({ name }) => name);
  const othersOf = (model: AgreedModel): string[] =>
    [...owners, ...formerOwnersOf(model, chain)].filter((owner) => owner !== given.owner);
  checkNames(
    [given.owner],
    chain.flatMap((one) => one.agreement.owners.map(({ owner }) => owner)),
  );
  checkNames(
    given.measured.models.map(({ model }) => model),
    names,
  );
  checkNames(
    given.stated.map(({ model, owner }) => `${model} of ${owner}`),
    agreement.models
      .filter((model) => !isSummed(model))
      .flatMap((model) => othersOf(model).map((owner) => `${model.name} of ${owner}`)),
  );
  const models = agreement.models.map((agreed, at): StudiedModel => {
    const model: ProvenModel = proven.models[at] ?? agreed;
    const measured = given.measured.models.find((one) => one.model === agreed.name);
    if (measured !== undefined) checkAgainstSigned(measured, model);
    const stated = given.stated.filter((one) => one.model === agreed.name);
    const resultOf = (owner: string) =>
      owner === given.owner ? measured?.result : stated.find((one) => one.owner === owner);
    const former = formerOwnersOf(agreed, chain).filter(
      (owner) => resultOf(owner) !== undefined || mayHaveCounted(owner, model),
    );
    const sites = [...owners, ...former].map((owner) => ({
      owner,
      result: resultOf(owner),
      hasLeft: former.includes(owner),
    }));
    // Counts begin anew with other code or another length of rounds, and release 0.6.0 has dropped those of a secure sum.
    const mayLackCounts =
      isSummed(agreed) || termsOf(agreed, chain).some((one) => !deepEqual(one.model.spec, agreed.spec));
    const uncounted = formerOwnersOf(agreed, chain).filter(
      (owner) => mayLackCounts && model.result !== undefined && !mayHaveCounted(owner, model),
    );
    const spec = specOf(agreed);
    if (measured?.privacy !== undefined && spec !== undefined && spec.learning.privacy === undefined)
      throw new InvalidReportError(`it has a spent epsilon for model ${agreed.name}, for which no privacy was agreed`);
    const pooled = isSummed(agreed)
      ? signedFigures(model, chain, spec)
      : pooledOf(sites, proven.models[at]?.result?.cid, spec);
    return { ...model, agreed, spec, measured, isSummed: isSummed(agreed), sites, pooled, uncounted };
  });
  const pooled = models.flatMap(({ name, pooled: all }) => all.map((one) => ({ model: name, ...one })));
  return { ...proof, report: checkReport({ ...given, proven, pooled }), models };
}

/** The last sum of a run is about its best weights. */
function signedFigures(
  { rounds, isNamedBest, last }: ProvenModel,
  chain: Proof['chain'],
  spec: ModelSpec | undefined,
): readonly Pooled[] {
  if (spec === undefined || rounds?.hasEnded !== true || !isNamedBest) return [];
  const signers =
    chain.find(({ agreement }) => agreement.number === last?.certificate?.agreement)?.agreement.owners ?? [];
  return pooledOfSum(
    rounds.summed?.tested,
    signers.map(({ owner }) => owner),
    spec,
  );
}

function checkAgainstSigned(
  { isFinished, rounds: history }: MeasuredModel,
  { name, rounds, trainedUnder }: ProvenModel,
): void {
  if (isFinished && (rounds?.hasEnded !== true || trainedUnder !== undefined))
    throw new InvalidReportError(`it calls the run of model ${name} finished, which its last version does not show`);
  const fitting = rounds && history && stretchesFor(history.stretches, rounds.rounds, rounds.members);
  if (history !== undefined && !deepEqual(fitting ?? [], history.stretches))
    throw new InvalidReportError(`its ranges of rounds of model ${name} do not add up to the signed totals`);
}
