import type { Charter, CharterModel } from './charter.ts';

/** What a recorded charter says about certified versions. */
export interface RecordedCharter {
  /** Unix seconds. */
  readonly issuedAt: number;
  readonly models: readonly Pick<CharterModel, 'uid' | 'certified' | 'history'>[];
}

/** A charter whose certified versions are out of date is replaced after this time. */
const RENEW_SECONDS = 3600;

/**
 * Whether certified versions alone are worth a new charter. Members learn about each new version from its certificate, but a validator that
 * has lost its volume needs the charter to know that it may have voted before. So a new charter names the first version of a model at once,
 * and later ones every hour. A return to an older approved version is named at once too, or validators that start would withhold it.
 */
export function isOutdated(recorded: RecordedCharter, models: readonly CharterModel[], nowSeconds: number): boolean {
  const isOld = nowSeconds - recorded.issuedAt >= RENEW_SECONDS;
  return models.some(({ uid, certified, history }) => {
    const { certified: named, history: before } = recorded.models.find((model) => model.uid === uid) ?? {};
    if (history?.approved !== undefined && history.approved.age < (before?.approved?.age ?? 0)) return true;
    return certified !== undefined && (named === undefined || (isOld && named.age < certified.age));
  });
}

/** Milliseconds until the certified versions in a charter are to be compared with newer ones. */
export const untilRenewal = ({ issuedAt }: Pick<Charter, 'issuedAt'>, nowMs: number): number => {
  const left = (issuedAt + RENEW_SECONDS) * 1000 - nowMs;
  return left > 0 ? left : RENEW_SECONDS * 1000;
};
