import { agreedUidOf, backupFolderOf, REASONS, type SavedVersion } from '../../api/index.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import type { Findings } from './findings.ts';

/** Whether the best versions reach the bucket. One validator that can write is enough. Undefined without `backup`. */
export function backupCondition({
  model,
  reports,
  isWaiting,
}: Pick<Findings, 'model' | 'reports' | 'isWaiting'>): DesiredCondition | undefined {
  const url = model.spec.backup?.url.replace(/\/$/, '');
  if (url === undefined) return undefined;
  const restoring = (version: SavedVersion): string => {
    const folder = `${url}/${backupFolderOf(version)}`;
    return agreedUidOf(model) === undefined
      ? `replace this Model with one that has architecture.from: {url: "${folder}/manifest.cbor", sha256: "${version.sha256}"}`
      : `copy ${folder} to a web server, and agree on a Model with its manifest.cbor in architecture.from.`;
  };
  const all = reports.flatMap(({ node, report }) => (report.backup ? [{ node, ...report.backup }] : []));
  const [found] = ['taken', 'saved', 'failed'].flatMap((state) => all.filter((one) => one.state === state));
  switch (found?.state) {
    case 'saved':
      return trueCondition(
        'BackedUp',
        REASONS.Reconciled,
        `Version ${found.age} is saved. To restore it, ${restoring(found)}`,
      );
    case 'taken':
      return falseCondition(
        'BackedUp',
        REASONS.BackupExists,
        `${url} has the backup of another Model or of lost versions, so nothing is written. To keep this Model, choose another backup.url. ` +
          `To continue from the backup, ${restoring(found)}`,
      );
    case 'failed':
      return falseCondition(
        'BackedUp',
        REASONS.BackupFailed,
        `${found.node} cannot back up to ${url}. ${found.message}`,
      );
    case undefined:
      if (isWaiting) return unchangedCondition(model, 'BackedUp');
      return unknownCondition(
        'BackedUp',
        REASONS.Pending,
        'No validator reports a backup. It needs a certified version, and a running validator of release 0.4.0 or later.',
      );
  }
}
