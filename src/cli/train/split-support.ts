/** Keeps `train` from holding out random rows on a cluster of a release that knows no other way. */
import { type SplitWay, splitWayOf, type ValidatorNode } from '../../api/index.ts';
import { type CommandError, failed } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { WrittenModel } from '../../client/train/write-model.ts';
import type { Io } from '../io.ts';
import { olderValidatorIn } from './gate.ts';
import { type HeldOutFlags, heldOutText, wayOfFlags } from './held-out.ts';
import { undo } from './send.ts';

/** How a new Model holds out rows, and the flags of the command. The way is guessed unless one of them names it. */
interface NewSplit {
  readonly found: { readonly splitWay?: SplitWay | undefined };
  readonly settings: HeldOutFlags;
}

/** Call it before a new Model is written. @throws CommandError if validators of the network would refuse it */
export function checkValidatorsCanSplit(
  { found: { splitWay }, settings }: NewSplit,
  nodes: readonly ValidatorNode[],
  network: string,
): void {
  const old = olderValidatorIn(nodes, network);
  if (splitWay === undefined || old === undefined) return;
  const cause = `${old.metadata.name} runs release ${old.status?.version}`;
  throw unsupported(splitWay, settings, cause, 'Upgrade the operator and the validators.');
}

/** The API server drops a field that its CRDs do not have. The new Model is removed then. @throws CommandError */
export async function checkSplitIsStored(
  { found: { splitWay }, settings }: NewSplit,
  written: WrittenModel,
  io: Io,
): Promise<void> {
  if (splitWay === undefined || splitWayOf(written.model.spec.data?.split) !== undefined) return;
  await undo(written, io);
  const cause = `The CRDs of this cluster have no data.split.${splitWay.kind}`;
  throw unsupported(splitWay, settings, cause, 'Upgrade the CRDs, the operator and the validators.');
}

function unsupported(way: SplitWay, flags: HeldOutFlags, cause: string, upgrade: string): CommandError {
  const flag = way.kind === 'given' ? '--test-file' : `--${way.kind}`;
  const otherwise = wayOfFlags(flags) === undefined ? 'add --no-given-sets' : `leave out ${flag}`;
  return failed(
    `${printable(cause)}, so the Model cannot hold out ${heldOutText(way)}.`,
    `${upgrade} To hold out random rows instead, ${otherwise}.`,
  );
}
