/** What a Model shows of hiring. Pure. */
import { modelUid, REASONS, type WorkersStatus } from '../../../api/index.ts';
import { formatAmount } from '../../../market/chain/index.ts';
import type { Problem } from '../../chain/problem.ts';
import type { WorkersWorld } from '../world.ts';
import { isOffered, isWanted } from './calls.ts';
import { least, owedOf, spentOf } from './ledger.ts';

export function payStatus({ hired, model }: WorkersWorld): WorkersStatus['pay'] {
  if (hired?.hiring === undefined) return hired && model.status?.workers?.pay;
  const { view, ledger, models, pending } = hired.hiring;
  const digest = models.find(({ place }) => place.modelUid === modelUid(model))?.digest;
  const offer = view.offers.find((one) => one.model === digest && one.price > 0n);
  const tokens = (amount: bigint): string => formatAmount(amount, view.token.decimals);
  return {
    ...(offer && { price: tokens(offer.price) }),
    budget: tokens(hired.hiring.terms?.budget ?? 0n),
    spent: tokens(spentOf(ledger)),
    owed: tokens(owedOf(ledger, view.deposits)),
    ...(pending !== undefined && { pending: tokens(pending) }),
  };
}

const cannot = (message: string): Problem => ({ reason: REASONS.CannotHire, message });
const pending = (message: string): Problem => ({ reason: REASONS.OfferPending, message });

/** Why strangers cannot enlist or be paid. A budget that is spent is no problem. */
export function hiringProblem({ hired, model }: WorkersWorld, addresses: readonly string[]): Problem | undefined {
  const { network, learning } = model.spec;
  if (learning.workers?.admit !== 'Enlisted') return undefined;
  if (hired === undefined)
    return cannot(
      `Enlisted workers need spec.chain.workers in Network ${network}, which cannot be a joint one. Run murmur worker hire, or set admit to Invited.`,
    );
  const { hiring, problem } = hired;
  if (problem !== undefined) return cannot(problem.message);
  if (addresses.length === 0)
    return cannot('Strangers need an address. Set learning.workers.address, or a Service of type LoadBalancer.');
  const known = hiring?.models.find(({ place }) => place.modelUid === modelUid(model));
  if (hiring?.terms === undefined || known === undefined)
    return pending(
      `The contract Workers has not been read yet. If this lasts, see the conditions of Network ${network}.`,
    );
  const { employer, ledger, view, terms } = hiring;
  const wanted = isWanted(hiring, known);
  const needed = owedOf(ledger, view.deposits) + (wanted ? least(terms.price, terms.budget) : 0n);
  if (wanted && employer.keys.length === 0)
    return cannot(
      `The validators need active deposits whose operator is the gas account ${employer.address}. Run murmur stake deposit.`,
    );
  if (employer.tokens < needed)
    return {
      reason: REASONS.CannotPay,
      message: `The gas account has too few tokens to pay workers. Send tokens to ${employer.address}.`,
    };
  if (wanted && !isOffered(hiring, known))
    return pending(`The offer is not in a finalized block yet. If this lasts, see the events of Network ${network}.`);
  return undefined;
}
