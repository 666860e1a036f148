/** What `train` does differently with the Model of an agreement: it gives it the owner's code, and changes nothing that was agreed. Pure. */
import { agreedUidOf, type CodeBest, isAsynchronous, type Model, settingsOf, specOf } from '../../../api/index.ts';
import { usageError } from '../../../client/errors.ts';
import { deepEqual, defined } from '../../../lib/base/index.ts';
import { NO_GATE } from '../new-model.ts';

export const AGREED_NOTE =
  'Your code stays in your cluster. Rounds go on while enough owners run theirs, and a secure sum needs all.';

export const isAgreedCode = (model: Model | undefined): boolean =>
  model?.spec.code?.tensors !== undefined && agreedUidOf(model) !== undefined;

interface AgreedFlags extends Partial<Readonly<Record<'rounds' | 'localSteps' | 'bits', number>>> {
  readonly asynchronous?: boolean;
  readonly best?: CodeBest;
}

/** @throws CommandError if the Model takes no uploaded code, or for a flag that the operator would undo */
export function checkAgreedFlags(model: Model, { rounds, localSteps, bits, asynchronous, best }: AgreedFlags): void {
  const [spec, { metadata }] = [specOf(model), model];
  if (spec.code?.imageDigest !== undefined)
    throw usageError(
      `The owners of Model ${metadata.name} have agreed to run only the image ${spec.code.imageDigest}.`,
      'Set its code.runtime to a runtime with that image, instead of sending code.',
    );
  const given = [
    { flag: '--rounds', field: 'code.rounds', value: rounds, agreed: spec.code?.rounds },
    { flag: '--local-steps', field: 'learning.localSteps', value: localSteps, agreed: spec.learning.localSteps },
    { flag: '--bits', field: 'learning.compression.bits', value: bits, agreed: settingsOf(spec).bits },
    {
      flag: '--asynchronous',
      field: 'learning.commonRounds.asynchronous',
      value: asynchronous,
      agreed: isAsynchronous(spec),
    },
    { flag: '--best', field: 'code.best', value: best, agreed: spec.code?.best },
  ];
  const other = given.find(({ value, agreed }) => value !== undefined && !deepEqual(value, agreed));
  if (other === undefined) return;
  throw usageError(
    `The owners of Model ${metadata.name} have agreed on ${other.field}: ${JSON.stringify(other.agreed) ?? 'the default'}.`,
    `Leave out ${other.flag}. To change it for all owners: murmur network propose --model FILE`,
  );
}

/** With its first code, the Model gets what a new one would of the settings that each owner chooses for itself. */
export function firstLocalFields({ spec }: Model, validators: number, gate = true): object {
  if (spec.code?.runtime !== undefined) return {};
  return defined({
    shards: validators < spec.shards.replicas ? { replicas: validators } : undefined,
    serving: gate ? undefined : NO_GATE,
  });
}
