/**
 * How requests name a version: by its number, by its CID, or as `base`. Pure.
 *
 * `digits@400` is answered by version 400 or not at all. So is `/versions/400`, as long as that version is stored. Otherwise the served
 * version answers there, with a warning. A call keeps the `@` before a number to tell these two apart.
 */
import { isRecord } from '../../lib/base/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { Answer, Call } from './types.ts';

/** An error lists the numbers of at most this many stored versions. */
const MAX_LISTED = 32;

interface Version {
  readonly cid: { toString(): string };
  readonly age: number;
}

/** The number that a text names; undefined if it is none. */
export const numberIn = (text: string): number | undefined => (/^\d{1,15}$/.test(text) ? Number(text) : undefined);

/** Splits `digits@400` into the name of a Model, which never has an `@`, and the version of a call. */
export function splitName(text: string): { readonly name: string; readonly version?: string } {
  const at = text.indexOf('@');
  if (at === -1) return { name: text };
  const version = text.slice(at + 1);
  return { name: text.slice(0, at), version: numberIn(version) === undefined ? version : `@${version}` };
}

const withoutAt = (version: string): string => version.replace(/^@/, '');

/** The version with this number or CID. */
export function versionNamed<T extends Version>(versions: readonly T[], wanted: string): T | undefined {
  const number = numberIn(withoutAt(wanted));
  return versions.find(({ cid, age }) => (number === undefined ? cid.toString() === wanted : age === number));
}

/** Whether the base of a pretrained model can answer. A classifier that is trained means nothing without its head. */
export const answersAlone = ({ spec }: CharterModel): boolean =>
  spec.architecture.pretrained !== undefined && (spec.data === undefined || spec.task === 'generation');

export const namesBase = (version: string, baseCid: string | undefined): boolean =>
  ['base', '0', baseCid].includes(withoutAt(version));

const asksForBase = (model: CharterModel, version: string): boolean =>
  answersAlone(model) && namesBase(version, model.base?.cid);

/** Whether the model's policy chooses what answers a call. @param call with the `cid` of its version, if that is stored */
export const isByPolicy = (model: CharterModel, { version, cid }: Pick<Call, 'version' | 'cid'>): boolean =>
  cid === undefined && (version === undefined || (numberIn(version) !== undefined && !asksForBase(model, version)));

/** Whether a call insists on a version that is not stored here. @param call as for `isByPolicy` */
export const isUnstored = (model: CharterModel, { version, cid }: Pick<Call, 'version' | 'cid'>): boolean =>
  cid === undefined && version !== undefined && numberIn(version) === undefined && !asksForBase(model, version);

/** The error for a version that is not stored. @param stored newest first */
export function noSuchVersion(name: string, wanted: string, stored: readonly Pick<Version, 'age'>[]): string {
  const numbers = stored.slice(0, MAX_LISTED).map(({ age }) => age);
  const list = numbers.length === 0 ? 'It has no stored versions.' : `Its stored versions are ${numbers.join(', ')}.`;
  if (wanted === 'base') return `Model "${name}" has no base that can answer without its trained weights. ${list}`;
  return `Model "${name}" has no version "${withoutAt(wanted).slice(0, 64)}". ${list}`;
}

/** Says so if the answer to `/versions/<number>` comes from other weights. A signed body cannot change, so there is a header too. */
export function withWarning(answer: Answer, name: string, version: string): Answer {
  if (answer.status !== 200) return answer;
  const body: Readonly<Record<string, unknown>> = JSON.parse(answer.body);
  const answered = body.model_version ?? [body.model_version_status].flat().find(isRecord)?.version;
  if (Number(answered) === Number(version)) return answer;
  const warning = `Version ${version} is not stored, so the served weights have answered. Ask for ${name}@${version} to get status 404 instead.`;
  return { ...answer, warning, body: answer.receipt ? answer.body : JSON.stringify({ ...body, warning }) };
}
