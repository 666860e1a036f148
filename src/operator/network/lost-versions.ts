import { agreedUidOf, modelUid } from '../../api/index.ts';
import type { CharterModel, Member, RecordedCharter } from '../../network/membership/index.ts';
import type { Model } from '../kinds.ts';

/**
 * The certified version that a charter names. A validator without a record of its votes does not vote up to the height of this version. So a lost
 * version stays in the charter unless all stake keys were created after it: any other key could vote twice for one height.
 */
export function certifiedOf(model: Model, members: readonly Member[]): Pick<CharterModel, 'certified' | 'isLost'> {
  const { version, lostVersion } = model.status ?? {};
  const isEmpty = members.every(({ role }) => role !== 'validator');
  const isOver =
    lostVersion === undefined || (isEmpty ? version !== undefined : areAllNewer(members, lostVersion.certifiedAt));
  const named = isOver ? version : lostVersion;
  if (named === undefined) return {};
  const isLost = !isOver && agreedUidOf(model) === undefined;
  return { certified: { version: named.cid, age: named.age }, ...(isLost && { isLost }) };
}

/** The charter remembers a loss, since the status forgets it with the next version. An agreed model comes back from the other owners. */
export function lossOf(model: Model, recorded: readonly CharterModel[]): Pick<CharterModel, 'lostAt'> {
  const lost = agreedUidOf(model) === undefined ? model.status?.lostVersion : undefined;
  const lostAt = lost
    ? Math.floor(Date.parse(lost.lostAt) / 1000)
    : recorded.find(({ uid }) => uid === modelUid(model))?.lostAt;
  return lostAt === undefined ? {} : { lostAt };
}

function areAllNewer(members: readonly Member[], certifiedAt: string): boolean {
  const validators = members.filter(({ role }) => role === 'validator');
  return validators.length > 0 && validators.every(({ since = 0 }) => since * 1000 > Date.parse(certifiedAt));
}

/**
 * The uids of the models whose heights start again with the next charter: the recorded one is about the lost version or its time, and the next one
 * is not. Their voting sets must be dropped, since these give the low heights to validators that are gone.
 */
export function startingAgain(
  models: readonly Model[],
  members: readonly Member[],
  recorded: RecordedCharter | undefined,
): ReadonlySet<string> {
  const isStartingAgain = (model: Model): boolean => {
    const lost = model.status?.lostVersion;
    const named = recorded?.models.find(({ uid }) => uid === modelUid(model))?.certified;
    if (recorded === undefined || lost === undefined || named === undefined) return false;
    const isOfBefore = named.version === lost.cid || recorded.issuedAt * 1000 < Date.parse(lost.lostAt);
    return isOfBefore && areAllNewer(members, lost.certifiedAt);
  };
  return new Set(models.filter(isStartingAgain).map(modelUid));
}
