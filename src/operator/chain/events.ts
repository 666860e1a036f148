import { enlistedName, type ValidatorNodeStatus } from '../../api/index.ts';
import type { EventNote } from '../../lib/kube/index.ts';
import { addressOfKey, type ChainView, formatAmount, type Outcome } from '../../market/chain/index.ts';

/** The event of a Network for a transaction that was just sent, or has failed. */
export function outcomeEvent({ id, call, state, hash, error }: Outcome, view: ChainView): EventNote | undefined {
  if (state === 'Failed') {
    const note = `The call ${id} was not sent: ${error?.message.slice(0, 800)}`;
    return { type: 'Warning', reason: 'TransactionFailed', action: 'Send', note };
  }
  if (state !== 'Sent') return undefined;
  const sent = (reason: string, what: string, type: EventNote['type'] = 'Normal'): EventNote => ({
    ...{ type, reason, action: 'Send' },
    note: `${what} in transaction ${hash}.`,
  });
  switch (call.do) {
    case 'slash': {
      const key = addressOfKey(call.evidence.a.vote.voter);
      return sent('EvidenceSubmitted', `Submitted the double vote of key ${key}`, 'Warning');
    }
    case 'settle':
      return sent('StatementSubmitted', `Submitted the statement of period ${call.certified.statement.period}`);
    case 'payOut': {
      const owed = view.owed.find(({ contract, account }) => contract === call.contract && account === call.account);
      return sent('PaidOut', `Paid ${formatAmount(owed?.amount ?? 0n, view.token.decimals)} tokens to ${call.account}`);
    }
    case 'offerWork':
      return sent(
        'WorkOffered',
        `Offered ${formatAmount(call.price, view.token.decimals)} tokens for 1000 rows of Model ${call.place.model}`,
      );
    case 'payWorker':
      return sent(
        'WorkerPaid',
        `Brought the pay of worker ${enlistedName(call.key)} to ${formatAmount(call.total, view.token.decimals)} tokens`,
      );
    case 'slashWorker':
      return sent(
        'WorkerSlashed',
        `Burned the deposit of worker ${enlistedName(call.key)} for a forged result`,
        'Warning',
      );
    default:
      return undefined;
  }
}

/** The events of a ValidatorNode for changes of its deposit. */
export function depositEvents(before: ValidatorNodeStatus | undefined, next: ValidatorNodeStatus): EventNote[] {
  const was = before?.stake?.address === next.stake?.address ? before?.stake?.deposit : undefined;
  const is = next.stake?.deposit;
  if (is === undefined) return [];
  const event = (type: EventNote['type'], reason: string, note: string) => [{ type, reason, action: 'Observe', note }];
  const byState = {
    Active: event('Normal', 'Deposited', `Its deposit of ${is.amount} tokens has the weight ${is.weight}.`),
    Leaving: event('Normal', 'NoticeGiven', `Its deposit is under notice, and can be withdrawn from ${is.freeAt}.`),
    Slashed: event(
      'Warning',
      'Slashed',
      `Its deposit was slashed for a double vote. ${is.amount} tokens are left, and a further penalty is due at withdrawal. It needs a new stake key.`,
    ),
    Withdrawn: event('Normal', 'Withdrawn', 'Its deposit was withdrawn.'),
  };
  const cut =
    was === undefined || was.amount === is.amount
      ? []
      : event('Warning', 'Penalized', `A verdict has cut its deposit from ${was.amount} to ${is.amount} tokens.`);
  const paid =
    is.earned === (was?.earned ?? '0') ? [] : event('Normal', 'Earned', `It has earned ${is.earned} tokens so far.`);
  return [...(was?.state === is.state ? cut : byState[is.state]), ...paid];
}
