import type { CID } from 'multiformats/cid';
import { leadOf, MAX_LISTED_VERSIONS } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { dataSourceOf } from '../../ml/data/index.ts';
import { validationSha256Of } from '../../ml/learning/index.ts';
import { type Holdings, updatesOf } from '../../network/chunks/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { MAX_DATA_NAME, type StoredVersionReport } from '../../network/overlay/index.ts';
import { weightsOf } from '../learn/loops/common-rounds/certified.ts';
import { figureOf } from '../learn/loops/common-rounds/rules/state.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { VersionReports } from '../versions/version-reports.ts';
import type { CertificateStore } from '../volume/certificates.ts';
import type { CertifiedTimes } from '../volume/certified-times.ts';
import type { History } from '../volume/history-store.ts';

const SHOWN_DIGITS = 12;

/** Where the facts about a version come from. */
export interface VersionSources {
  readonly holdings: Pick<Holdings, 'get'>;
  readonly certificates: Pick<CertificateStore, 'list'>;
  readonly times: Pick<CertifiedTimes, 'of'>;
  readonly stored: Pick<StoredVersions, 'list' | 'selectedOf' | 'isWithdrawn'>;
  readonly measured: Pick<VersionReports, 'metricsOf' | 'scoreOf'>;
  readonly tasks: Pick<Tasks, 'get'>;
}

/** What this validator knows about a version now; undefined while its manifest is not here. */
export function describeVersion(uid: string, cid: CID, sources: VersionSources): StoredVersionReport | undefined {
  const manifest = sources.holdings.get(cid)?.manifest;
  if (manifest === undefined) return undefined;
  const text = cid.toString();
  const at = sources.times.of(text);
  const certificate = sources.certificates.list(uid).find(({ version }) => version === text);
  const [metrics, score] = [sources.measured.metricsOf(text), sources.measured.scoreOf(text)];
  const lead = score && leadOf(score);
  const ofRound = weightsOf(manifest);
  // Other code may have chosen by another metric.
  const task = sources.tasks.get(uid);
  const spec = task?.model.spec;
  const isOfSpec =
    spec !== undefined &&
    (spec.code === undefined || (manifest.v === 2 && manifest.sha256.validation === validationSha256Of(spec)));
  const commonLoss = ofRound && isOfSpec ? figureOf(ofRound, spec.code?.best) : undefined;
  return {
    cid: text,
    age: manifest.age,
    updates: updatesOf(manifest),
    ...(at > 0 && { at }),
    ...(certificate && { voters: certificate.signatures.length }),
    ...(manifest.v === 2 && { data: describeData(uid, manifest.sha256.data, sources) }),
    ...(metrics && { metrics }),
    ...(commonLoss !== undefined && { commonLoss }),
    ...(lead && { lead }),
    ...(sources.stored.isWithdrawn(uid, { cid, age: manifest.age }) && { isWithdrawn: true }),
  };
}

/** A manifest has only the digest of its data. Their name is known while they are the ones in training. */
function describeData(
  uid: string,
  digest: string,
  { tasks }: VersionSources,
): NonNullable<StoredVersionReport['data']> {
  const task = tasks.get(uid);
  const name = task?.run?.sha256.data === digest ? dataSourceOf(task.model.spec.data.source)?.describe().dataset : '';
  return { digest: digest.slice(0, SHOWN_DIGITS), ...(name ? { name: name.slice(0, MAX_DATA_NAME) } : {}) };
}

/** The kept versions for a report, newest first. If there are too many, the oldest of those without a role are left out. */
export function listVersions(
  { uid }: CharterModel,
  { approved, earlier }: History,
  sources: VersionSources,
): readonly StoredVersionReport[] {
  const selected = new Set(sources.stored.selectedOf(uid).map(String));
  const kept = sources.stored.list(uid).map(({ cid }) => ({ cid, hasRole: selected.has(cid.toString()) }));
  // An earlier version may have done well on a wrong file of own data. The metrics of that time would invite a rollback to it.
  const withRecord = (version: StoredVersionReport): StoredVersionReport =>
    version.cid === approved?.cid
      ? { ...version, ...approved }
      : { ...version, ...earlier.find(({ cid }) => cid === version.cid), ...defined({ metrics: version.metrics }) };
  return kept
    .toSorted((a, b) => Number(b.hasRole) - Number(a.hasRole))
    .slice(0, MAX_LISTED_VERSIONS)
    .flatMap(({ cid }) => describeVersion(uid, cid, sources) ?? [])
    .map(withRecord)
    .sort((a, b) => b.age - a.age);
}
