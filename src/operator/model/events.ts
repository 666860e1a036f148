import type { ModelStatus } from '../../api/index.ts';
import type { EventNote } from '../../kube/index.ts';
import { conditionEvents } from '../reconcile/condition-events.ts';

const CONDITIONS = ['Ready', 'Learning', 'Converged', 'Replicated', 'Serving', 'Improving'];

/** The events of a change of a Model's status. */
export function modelEvents(before: ModelStatus | undefined, next: ModelStatus): readonly EventNote[] {
  const warnings = (next.warnings ?? []).filter((note) => !before?.warnings?.includes(note));
  return [
    ...conditionEvents(CONDITIONS, before?.conditions, next.conditions),
    ...certified(before, next),
    ...served(before, next),
    ...warnings.map((note): EventNote => ({ type: 'Warning', reason: 'SpecWarning', action: 'Observe', note })),
  ];
}

function certified(before: ModelStatus | undefined, { version }: ModelStatus): readonly EventNote[] {
  if (version === undefined || before?.version?.cid === version.cid) return [];
  const note = `Version ${version.short} with ${version.age} updates was certified by ${version.certifiedBy ?? 'a quorum of'} validators.`;
  return [{ type: 'Normal', reason: 'Certified', action: 'Certify', note }];
}

/** The note has the whole CID, so that users can pin the version later. */
function served(before: ModelStatus | undefined, { servedVersion }: ModelStatus): readonly EventNote[] {
  if (before?.servedVersion?.cid === servedVersion?.cid) return [];
  const note =
    servedVersion === undefined
      ? 'Predictions no longer come from a certified version.'
      : `Predictions come from version ${servedVersion.age} with ${servedVersion.updates} updates: ${servedVersion.cid}.`;
  return [{ type: 'Normal', reason: 'ServedVersionChanged', action: 'Serve', note }];
}
