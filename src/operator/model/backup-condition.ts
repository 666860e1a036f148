import { CID } from 'multiformats/cid';
import { create as digestFrom } from 'multiformats/hashes/digest';
import { sha256 } from 'multiformats/hashes/sha2';
import { agreedUidOf, type BackupReport, backupFolderOf, REASONS, type SavedVersion } from '../../api/index.ts';
import { DAG_CBOR } from '../../network/chunks/index.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import type { Findings } from './findings.ts';

type BackupFindings = Pick<Findings, 'model' | 'reports' | 'policy' | 'isWaiting'>;

/** Whether the version that answers reaches the bucket. One validator that can write is enough. Undefined without `backup`. */
export function backupCondition(findings: BackupFindings): DesiredCondition | undefined {
  const { model, reports, policy, isWaiting } = findings;
  const url = model.spec.backup?.url.replace(/\/$/, '');
  if (url === undefined) return undefined;
  const all = reports.flatMap(({ node, report }) => (report.backup ? [{ node, ...report.backup }] : []));
  const saved = all.flatMap((one) => (one.state === 'saved' ? one : []));
  // After a rollback, the backup still names the version that was given up, until a validator has written the pinned one.
  const right = saved.filter((one) => policy.kind !== 'pinned' || cidOf(one) === policy.cid);
  const withState = (state: 'taken' | 'failed'): typeof all => all.filter((one) => one.state === state);
  const [found] = [...withState('taken'), ...right, ...withState('failed')];
  switch (found?.state) {
    case 'saved':
      return trueCondition(
        'BackedUp',
        REASONS.Reconciled,
        `Version ${found.age} is saved. To restore it, ${restoring(findings, url, found)}`,
      );
    case 'taken':
      return falseCondition(
        'BackedUp',
        REASONS.BackupExists,
        `${url} has the backup of another Model or of lost versions, so nothing is written. To keep this Model, choose another backup.url. ` +
          `To continue from the backup, ${restoring(findings, url, found)}`,
      );
    case 'failed':
      return falseCondition(
        'BackedUp',
        REASONS.BackupFailed,
        `${found.node} cannot back up to ${url}. ${found.message}`,
      );
    case undefined:
      if (isWaiting) return unchangedCondition(model, 'BackedUp');
      if (policy.kind === 'pinned' && policy.cid === model.status?.pretrained?.base?.cid)
        return unknownCondition(
          'BackedUp',
          REASONS.Pending,
          'Nothing is written while serving.version pins the pretrained base.',
        );
      return unknownCondition(
        'BackedUp',
        REASONS.Pending,
        saved[0] === undefined
          ? 'No validator reports a backup. It needs a certified version, and a running validator of release 0.4.0 or later.'
          : `The backup names version ${saved[0].age}, and not yet the one in serving.version. That version must be stored, and ` +
              'validators must run release 0.5.0 or later.',
      );
  }
}

/** The CID that a saved version had in the Model that wrote it. */
const cidOf = (version: SavedVersion): string =>
  CID.createV1(DAG_CBOR, digestFrom(sha256.code, Buffer.from(version.sha256, 'hex'))).toString();

/** All that must differ in the spec of a Model that starts from this version. */
function restoring(
  { model, policy }: BackupFindings,
  url: string,
  version: Extract<BackupReport, SavedVersion>,
): string {
  const folder = `${url}/${backupFolderOf(version)}`;
  const { architecture, learning, serving } = model.spec;
  const { preset, layers, keras, vocabulary, lambda, pretrained } = architecture;
  const revision = pretrained?.hub === undefined ? undefined : version.revision;
  const base =
    revision === undefined || revision === pretrained?.revision
      ? ''
      : ` and architecture.pretrained.revision: "${revision}"`;
  if (agreedUidOf(model) !== undefined)
    return `copy ${folder} to a web server, and agree on a Model with its manifest.cbor in architecture.from${base}.`;
  // The saved version has its own architecture, and contains an existing adapter. Numbers and CIDs mean nothing in another Model.
  const obsolete = Object.entries({
    'architecture.preset': preset,
    'architecture.layers': layers,
    'architecture.keras': keras,
    'architecture.vocabulary': vocabulary,
    'architecture.lambda': lambda,
    'architecture.pretrained.adapter': pretrained?.adapter,
    'learning.resumeFrom': learning.resumeFrom,
    'serving.gate.promoted': serving?.gate?.promoted,
  }).flatMap(([path, value]) => (value === undefined ? [] : path));
  const pinning = `serving.version: "${cidOf(version)}" until it has a status.bestVersion, which has these weights, and then pin that`;
  // The gate of a new Model has no earlier version to compare with, so it would let the same bad data pass.
  const mayBeHeld =
    effectiveSpec(model).serving?.gate !== undefined &&
    (version.state === 'taken' || model.status?.heldBack !== undefined);
  const aboutPin =
    policy.kind === 'pinned'
      ? `Give it ${pinning}`
      : mayBeHeld && `If it gets data that the gate has held back, give it ${pinning}`;
  const sentences = [
    `replace this Model with one that has architecture.from: {url: "${folder}/manifest.cbor", sha256: "${version.sha256}"}${base}`,
    obsolete.length > 0 && `Leave out ${obsolete.join(', ')}`,
    model.spec.code === undefined
      ? aboutPin
      : `${policy.kind === 'pinned' ? 'Remove serving.version. ' : ''}Its code trains all rounds, starting from these weights.`,
  ];
  return sentences.filter((sentence) => sentence !== false).join('. ');
}
