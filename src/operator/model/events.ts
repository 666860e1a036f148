import { findVersion, MODEL_CONDITIONS, type ModelStatus, roundOfVersion } from '../../api/index.ts';
import type { EventNote } from '../../lib/kube/index.ts';
import { lastServedFirst } from '../objects/version-history.ts';
import { allBut, conditionEvents } from '../reconcile/condition-events.ts';
import { decimalSize } from './pretrained-status.ts';

/** The events of a change of a Model's status. */
export function modelEvents(before: ModelStatus | undefined, next: ModelStatus): readonly EventNote[] {
  const warnings = (next.warnings ?? []).filter((note) => !before?.warnings?.includes(note));
  return [
    ...conditionEvents(allBut(MODEL_CONDITIONS), before?.conditions, next.conditions),
    ...pinned(before, next),
    ...stored(before, next),
    ...(isOnlyBase(next) ? [] : [...certified(before, next), ...served(before, next), ...replaced(before, next)]),
    ...warnings.map((note): EventNote => ({ type: 'Warning', reason: 'SpecWarning', action: 'Observe', note })),
  ];
}

/** Nobody votes on the version of a Model without data. */
const isOnlyBase = ({ version, pretrained }: ModelStatus): boolean =>
  version !== undefined && version.cid === pretrained?.base?.cid;

function pinned(before: ModelStatus | undefined, { pretrained }: ModelStatus): readonly EventNote[] {
  const { files, commit, license } = pretrained ?? {};
  if ((files === undefined) === (before?.pretrained?.files === undefined)) return [];
  if (files === undefined) {
    const note = 'The files in the claim have changed before they were stored. They will be pinned again.';
    return [{ type: 'Warning', reason: 'Unpinned', action: 'Pin', note }];
  }
  const size = decimalSize(files.reduce((sum, { bytes }) => sum + bytes, 0));
  const note =
    `Pinned ${files.length} files (${size}) of ${commit === undefined ? 'the claim' : `commit ${commit}`}.` +
    (license === undefined ? '' : ` License: ${license}.`);
  return [{ type: 'Normal', reason: 'Pinned', action: 'Pin', note }];
}

function stored(before: ModelStatus | undefined, { pretrained }: ModelStatus): readonly EventNote[] {
  if (pretrained?.base === undefined || before?.pretrained?.base !== undefined) return [];
  const note = `The pretrained model is stored as ${pretrained.base.cid}, in ${pretrained.base.chunks} chunks.`;
  return [{ type: 'Normal', reason: 'Stored', action: 'Store', note }];
}

/** `800 updates`, or `6 rounds` for a Model with code. */
function trainingText(status: ModelStatus, { age, cid }: { readonly age: number; readonly cid: string }): string {
  const round = roundOfVersion(status.code, age, findVersion(status, cid)?.updates);
  return round === undefined ? `${age} updates` : `${round} rounds`;
}

function certified(before: ModelStatus | undefined, next: ModelStatus): readonly EventNote[] {
  const { version } = next;
  if (version === undefined || before?.version?.cid === version.cid) return [];
  const note = `Version ${version.short} with ${trainingText(next, version)} was certified by ${version.certifiedBy ?? 'a quorum of'} validators.`;
  return [{ type: 'Normal', reason: 'Certified', action: 'Certify', note }];
}

/** The note has the whole CID, so that users can pin the version later. */
function served(before: ModelStatus | undefined, { servedVersion, code }: ModelStatus): readonly EventNote[] {
  if (before?.servedVersion?.cid === servedVersion?.cid) return [];
  if (code !== undefined) {
    const note = servedVersion && `murmur pull gives version ${servedVersion.age}: ${servedVersion.cid}.`;
    return note === undefined ? [] : [{ type: 'Normal', reason: 'ServedVersionChanged', action: 'Serve', note }];
  }
  const note =
    servedVersion === undefined
      ? 'Predictions no longer come from a certified version.'
      : `Predictions come from version ${servedVersion.age} with ${servedVersion.updates} updates: ${servedVersion.cid}.`;
  return [{ type: 'Normal', reason: 'ServedVersionChanged', action: 'Serve', note }];
}

/** A rollback takes effect, or a version from other data or another spec begins to answer. */
function replaced(before: ModelStatus | undefined, next: ModelStatus): readonly EventNote[] {
  const [was, is] = [before?.servedVersion, next.servedVersion];
  if (was === undefined || is === undefined) return [];
  if (next.serving?.policy === 'pinned') {
    const note = `Rolled back from version ${was.age} to version ${is.age}.`;
    return is.age < was.age ? [{ type: 'Normal', reason: 'RolledBack', action: 'Serve', note }] : [];
  }
  const [last] = lastServedFirst(next.versions ?? []);
  if (last === undefined || findVersion(before, last.cid)?.servedUntil !== undefined) return [];
  const note = `Version ${is.age} answers in place of version ${last.age}, which is kept. murmur rollback serves it again.`;
  return [{ type: 'Normal', reason: 'VersionReplaced', action: 'Serve', note }];
}
