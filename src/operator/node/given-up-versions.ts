/** Tells users that a validator has no room for earlier versions. Pure. */
import { MAX_GIVEN_UP, modelUid, type ValidatorNodeStatus } from '../../api/index.ts';
import type { EventNote } from '../../lib/kube/index.ts';
import type { Model } from '../kinds.ts';
import { modelReport } from '../reports/received-report.ts';
import type { NodeWorld } from './world.ts';

type GivenUp = Pick<ValidatorNodeStatus, 'givenUpVersions'>;

/** The list stays as it is until there is a report, so that a restart of the operator repeats no event. */
export function givenUpVersions(
  { node, received }: Pick<NodeWorld, 'node' | 'received'>,
  models: readonly Model[],
): GivenUp {
  const reported =
    received &&
    models
      .flatMap((model) =>
        (modelReport(received, modelUid(model))?.givenUp ?? []).map((age) => ({ model: model.metadata.name, age })),
      )
      .sort((a, b) => a.model.localeCompare(b.model) || a.age - b.age);
  const versions = reported ?? node.status?.givenUpVersions ?? [];
  return versions.length === 0 ? {} : { givenUpVersions: versions.slice(0, MAX_GIVEN_UP) };
}

export function givenUpEvents(before: GivenUp | undefined, next: GivenUp): readonly EventNote[] {
  const newly = (next.givenUpVersions ?? []).filter(
    ({ model, age }) => !before?.givenUpVersions?.some((one) => one.model === model && one.age === age),
  );
  return [...Map.groupBy(newly, ({ model }) => model)].map(([model, versions]) => ({
    type: 'Warning',
    reason: 'HistoryGivenUp',
    action: 'Store',
    note:
      `The volume has no room for earlier versions of Model ${model}: ${versions.map(({ age }) => age).join(', ')}. ` +
      'A rollback to them needs copies on other validators. Raise storage.size, or lower versions.history of the Model.',
  }));
}
