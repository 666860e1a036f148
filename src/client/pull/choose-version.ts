/** Finds the version that was asked for, or the one that answers predictions, and the proof that it is certified. */
import { dataOf, isGossipCode, isJudgedLocally, servingPolicyOf } from '../../api/index.ts';
import { bestVersionOf, parseBlockCid } from '../../network/chunks/index.ts';
import { isWithdrawn, restoredPointsOf, vouchedVersions } from '../../network/membership/index.ts';
import type { Certificate } from '../../network/trust/index.ts';
import { CommandError, failed, usageError } from '../errors.ts';
import type { Certified } from './check-certificate.ts';
import { cidOf, type FetchedManifest, type PullContext, readManifest } from './fetch-version.ts';
import { type Answers, type AskOptions, findCertificate, findChosen, findStored } from './find-certificate.ts';

/** Maximum number of versions with the same number whose certificates are asked for. */
const MAX_CANDIDATES = 8;

/** The value of --version. */
export type WantedVersion =
  | { readonly kind: 'best' | 'latest' }
  | { readonly kind: 'cid'; readonly cid: string }
  | { readonly kind: 'number'; readonly age: number };

/** @throws CommandError */
export function parseVersion(text: string): WantedVersion {
  if (text === 'best' || text === 'latest') return { kind: text };
  if (/^[0-9]{1,15}$/.test(text)) return { kind: 'number', age: Number(text) };
  const cid = parseBlockCid(text);
  if (cid !== undefined) return { kind: 'cid', cid: cid.toString() };
  throw usageError(
    `"${text}" is not the CID of a version, its number, best or latest.`,
    'List the versions of a model with: murmur versions MODEL',
  );
}

/** A version that is known to be certified. */
export interface VerifiedVersion
  extends FetchedManifest,
    Omit<Certified, 'certificate'>,
    Pick<Answers, 'claims' | 'sources'> {
  /** Its CID. */
  readonly version: string;
  /** Absent if it has left with the validators that had it. The charter vouches for the version then. */
  readonly certificate?: Certificate;
  /** Present if the certificate is that of a later version: the manifest of that version, which names this one as the best. */
  readonly namedBy?: Uint8Array;
}

/** @param wanted undefined: the version that the Model's `serving.version` chooses, and that has passed its gate @throws CommandError */
export async function chooseVersion(
  wanted: WantedVersion | undefined,
  from: AskOptions,
  context: PullContext,
): Promise<VerifiedVersion> {
  const choice = wanted ?? servingPolicyOf(from.model.spec);
  if (choice.kind === 'number') return byNumber(choice.age, from, context);
  if ('cid' in choice) return byCid(choice.cid, from, context);
  const isGated = wanted === undefined && choice.kind === 'best' && from.model.spec.serving?.gate !== undefined;
  const found = await (isGated ? approved(from, context) : byRole(choice.kind, from, context));
  if (!isWithdrawn(from.model, found.manifest)) return found;
  const [restored] = restoredPointsOf(from.model);
  if (restored?.version !== undefined && !(isGated && restored.isHeld)) return byCid(restored.version, from, context);
  throw failed(
    `Version ${found.manifest.age} of model ${from.model.name} is withdrawn, since it may have results of a convicted worker.`,
    'Try again when the next version is certified.',
  );
}

async function byRole(role: 'best' | 'latest', from: AskOptions, context: PullContext): Promise<VerifiedVersion> {
  const { spec } = from.model;
  const chosen =
    role === 'best' && (isJudgedLocally({ ...spec, data: dataOf(spec) }) || isGossipCode(spec))
      ? await findChosen(from)
      : undefined;
  if (chosen !== undefined) return byCid(chosen, from, context);
  const answers = await findCertificate(from);
  const newest = await newestOf(answers, from, context);
  if (newest === undefined) {
    throw noCertificate(
      answers,
      from,
      'A fleet that was just created or scaled up certifies its next version soon. Try again in a minute.',
    );
  }
  const best = role === 'best' ? earlierBest(newest) : undefined;
  if (best === undefined) return newest;
  const own = await findCertificate(from, best.version);
  return (await verified(own, from, context)) ?? throughLink(best, newest, own, from, context);
}

/** The version that has passed the gate. No manifest names it, and the charter may be some versions behind the validators. */
async function approved(from: AskOptions, context: PullContext): Promise<VerifiedVersion> {
  const { served = from.model.history?.approved?.version } = await findCertificate(from);
  if (served !== undefined && parseBlockCid(served) !== undefined) return byCid(served, from, context);
  throw failed(
    `No validator names the version of model ${from.model.name} that answers.`,
    'A fleet that has just started does so within a minute. Try again, or use --version best.',
  );
}

async function byCid(cid: string, from: AskOptions, context: PullContext): Promise<VerifiedVersion> {
  const answers = await findCertificate(from, cid);
  const found = await prove(cid, answers, from, context);
  if (found !== undefined) return found;
  throw noCertificate(
    answers,
    from,
    isPinned(cid, from)
      ? 'serving.version of the Model names this version. Set it to one that validators store, or use --version best.'
      : `Use --version latest to get the newest, or list the stored versions with: murmur versions ${from.model.name}`,
  );
}

async function byNumber(age: number, from: AskOptions, context: PullContext): Promise<VerifiedVersion> {
  const vouched = vouchedVersions(from.model).map((one) => ({ cid: one.version, age: one.age }));
  const stored = await findStored(from);
  for (const { cid } of [...vouched, ...stored].filter((one) => one.age === age).slice(0, MAX_CANDIDATES)) {
    const found = await prove(cid, await findCertificate(from, cid), from, context);
    if (found?.manifest.age === age) return found;
  }
  const others = [...new Set(stored.map((one) => one.age))].filter((one) => one !== age).sort((a, b) => a - b);
  throw failed(
    `No validator stores a certified version ${age} of model ${from.model.name}.`,
    `Use --version best or --version latest${others.length === 0 ? '' : `, or one of: ${others.slice(-16).join(', ')}`}.`,
  );
}

/** Verifies a version by its own certificate, else through the newest version, else through the charter that names or pins it. */
async function prove(
  cid: string,
  answers: Answers,
  from: AskOptions,
  context: PullContext,
): Promise<VerifiedVersion | undefined> {
  const own = await verified(answers, from, context);
  if (own !== undefined) return own;
  const newest = await newestOf(await findCertificate(from), from, context);
  const best = newest && earlierBest(newest);
  if (newest !== undefined && best?.version === cid) return throughLink(best, newest, answers, from, context);
  const vouched = vouchedVersions(from.model).find(({ version }) => version === cid);
  if (vouched !== undefined) return throughCharter(vouched, answers, from, context);
  if (!isPinned(cid, from) || !answers.isKnown) return undefined;
  // Its signers have left. Validators still serve it, and the signed charter names it.
  const { manifest } = await readManifest({ version: cid }, answers.sources, from, context);
  const model = { ...from.model, certified: { version: cid, age: manifest.age } };
  return verified(await findCertificate({ ...from, model }, cid), from, context);
}

/** The version of the newest certificate, or a newer one that the charter names and whose manifest can be read. */
async function newestOf(
  answers: Answers,
  from: AskOptions,
  context: PullContext,
): Promise<VerifiedVersion | undefined> {
  const { certified: named, isLost } = from.model;
  if (named !== undefined && !isLost && named.age > (answers.certified?.certificate.age ?? 0)) {
    try {
      return await throughCharter(named, answers, from, context);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
    }
  }
  return verified(answers, from, context);
}

async function throughCharter(
  named: Link,
  { sources, claims }: Answers,
  from: AskOptions,
  context: PullContext,
): Promise<VerifiedVersion> {
  const manifest = await readManifest(named, sources, from, context);
  return { ...manifest, version: named.version, signers: [], isVouchedFor: true, sources, claims };
}

async function verified(
  { certified, claims, sources }: Answers,
  from: AskOptions,
  context: PullContext,
): Promise<VerifiedVersion | undefined> {
  if (certified === undefined) return undefined;
  const { certificate } = certified;
  const manifest = await readManifest(certificate, sources, from, context);
  return { ...certified, ...manifest, version: certificate.version, claims, sources };
}

interface Link {
  readonly version: string;
  readonly age: number;
}

/** The best version according to a manifest, unless that is the version itself. */
function earlierBest({ version, manifest }: VerifiedVersion): Link | undefined {
  const best = bestVersionOf(cidOf(version), manifest);
  return best === undefined || String(best.cid) === version ? undefined : { version: String(best.cid), age: best.age };
}

/** The voters of the newest version have signed its link to the best one. */
async function throughLink(
  best: Link,
  newest: VerifiedVersion,
  { sources }: Answers,
  from: AskOptions,
  context: PullContext,
): Promise<VerifiedVersion> {
  const manifest = await readManifest(best, sources, from, context);
  return { ...newest, ...manifest, version: best.version, sources, namedBy: newest.manifestBlock };
}

function isPinned(cid: string, { model }: AskOptions): boolean {
  const policy = servingPolicyOf(model.spec);
  return policy.kind === 'pinned' && policy.cid === cid;
}

const noCertificate = ({ refusals }: Answers, { model }: AskOptions, fix: string): CommandError =>
  failed(`No valid certificate of model ${model.name} was found. ${refusals.slice(0, 4).join('; ')}.`, fix);
