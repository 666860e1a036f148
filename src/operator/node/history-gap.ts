import { REASONS, type ValidatorNodeStatus } from '../../api/index.ts';
import type { GapCause } from '../../network/trust/index.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';
import { isFresh } from '../reports/received-report.ts';
import type { NodeWorld } from './world.ts';

type Gap = NonNullable<NonNullable<ValidatorNodeStatus['stake']>['gap']>;
type World = Pick<NodeWorld, 'node' | 'received' | 'now'>;

const CAUSES: Readonly<Record<string, string>> = {
  NoHistory: 'Its volume is new, or the key has voted elsewhere.',
  OtherVolume: 'Its volume is a copy of an earlier one.',
  NotStopped: 'Its last pod did not stop cleanly, or its volume was restored from a snapshot.',
  OtherSigner: 'An earlier release or an import has changed its history.',
} satisfies Record<GapCause, string>;

/** The gap for which a validator's signer has stopped. Only a running signer can be confirmed, so none is kept without reports. */
export function gapStatus({ received, now }: World): { readonly gap?: Gap } {
  const gap = isFresh(received, now) ? received.report.gap : undefined;
  if (gap === undefined) return {};
  const cause = Object.hasOwn(CAUSES, gap.cause) ? CAUSES[gap.cause] : undefined;
  return { gap: { id: gap.id, message: cause ?? 'See the log of its signer.' } };
}

/** KeysReady of a validator whose signer has stopped after a gap. */
export function gapCondition(world: World): DesiredCondition | undefined {
  const { gap } = gapStatus(world);
  const { name, namespace } = world.node.metadata;
  if (gap === undefined) return undefined;
  return falseCondition(
    'KeysReady',
    REASONS.HistoryGap,
    `The validator does not vote: its stake key has a deposit, and its signer may not know all of its votes. ${gap.message} ` +
      `If the key is in use nowhere else, run: murmur key confirm ${name} -n ${namespace}. Otherwise replace the key.`,
  );
}
