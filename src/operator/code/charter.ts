import { modelUid } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { Model } from '../kinds.ts';
import type { CharterPart } from '../network/part.ts';
import { isFinished } from './run.ts';

/** Tells validators the token of each Model with code, and whether pods will still come. Pure. */
export function codeCharterPart(
  models: readonly Model[],
  tokenDigestOf: (model: Model) => string | undefined,
): CharterPart {
  const withCode = (entry: CharterModel): CharterModel => {
    const model = entry.spec.code && models.find((one) => modelUid(one) === entry.uid);
    const tokenDigest = model && tokenDigestOf(model);
    if (model === undefined || tokenDigest === undefined) return entry;
    return { ...entry, code: { tokenDigest, ...charteredCode(model) } };
  };
  return { content: (content) => ({ ...content, models: content.models.map(withCode) }) };
}

/** What the charter says about the end of a Model's run, and about the code that serves it. */
export function charteredCode(model: Model): Omit<NonNullable<CharterModel['code']>, 'tokenDigest'> {
  const predictors = model.status?.code?.predictors?.map(({ id, code: { upload }, isRunning }) => ({
    ...{ id, ...(upload && { upload: upload.cid }) },
    ...(isRunning && { isRunning }),
  }));
  const served = predictors && { predictors };
  return { ...served, ...(isFinished(model) && { isFinished: true }) };
}
