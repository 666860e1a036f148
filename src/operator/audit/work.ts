import { type Model, modelUid, unauditedBySpec, type ValidatorNodeStatus, type WorkStatus } from '../../api/index.ts';
import type { EventNote } from '../../lib/kube/index.ts';
import type { Credit } from '../../network/audit/index.ts';
import { isCurrent } from '../model/world.ts';
import type { NodeWorld } from '../node/world.ts';
import { modelReport } from '../reports/received-report.ts';

/** Limit of `status.work`. */
const MAX_MODELS = 64;
const NO_WORK: Credit = { claimed: 0, audited: 0, failed: 0, credited: 0 };

/** An event is recorded when the credited share of the claimed work falls below one of these. */
const SHARES = [0.9, 0.5];

/**
 * The work of a validator on each Model with `learning.audit`.
 * @param creditIn its work as other validators have seen it, by uid of the model
 */
export function workStatus(
  { node, received, listening }: Pick<NodeWorld, 'node' | 'received' | 'listening'>,
  models: readonly Model[],
  creditIn: (uid: string) => Credit | undefined,
): Pick<ValidatorNodeStatus, 'work'> {
  const work = models
    .filter(({ spec }) => spec.learning.audit !== undefined)
    .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
    .slice(0, MAX_MODELS)
    .map((model): WorkStatus => {
      const { name } = model.metadata;
      const before = node.status?.work?.find((one) => one.model === name);
      const report = received && modelReport(received, modelUid(model));
      // An operator that has just started has heard only some of the auditors. Those of other owners are heard only by the seat.
      const credit = (listening ? undefined : before) ?? report?.credit ?? creditIn(modelUid(model)) ?? NO_WORK;
      const reported = report !== undefined && isCurrent(model, report) ? report.unaudited : undefined;
      const unaudited = unauditedBySpec(model.spec) ?? (listening || report ? reported : before?.unaudited);
      const { claimed, audited, failed, credited } = credit;
      return { model: name, claimed, audited, failed, credited, ...(unaudited && { unaudited }) };
    });
  return work.length === 0 ? {} : { work };
}

/** Credit is also low until enough updates were drawn, which is nobody's fault. So only failed audits count. */
const levelOf = (work: WorkStatus | undefined): number =>
  work === undefined || work.failed === 0 ? 0 : SHARES.filter((share) => work.credited < share * work.claimed).length;

/** A warning for each model in which the credit has fallen clearly. */
export function workEvents(before: ValidatorNodeStatus | undefined, next: ValidatorNodeStatus): readonly EventNote[] {
  return (next.work ?? [])
    .filter((work) => levelOf(work) > levelOf(before?.work?.find(({ model }) => model === work.model)))
    .map(({ model, claimed, audited, failed, credited }) => ({
      type: 'Warning',
      reason: 'CreditFell',
      action: 'Audit',
      note:
        `Only ${credited} of ${claimed} claimed steps of Model ${model} are credited: ${failed} of ${audited} audited steps were wrong or ` +
        'got no answer. See murmur evidence, and check the restarts and connections of its pod.',
    }));
}
