/** Says what the deployment of a Network is exposed to. Pure. */
import type { ChainView, Proposal, TimelockControl } from '../../market/chain/index.ts';
import type { Agreement } from '../../network/joint/index.ts';
import { type Finding, findingsOf } from '../doctor/finding.ts';
import { exposuresOf, MOVE_FIX } from './exposures.ts';
import { shortId } from './proposals.ts';
import { ownerNames } from './quorums.ts';

const { ok, warning, error, unknown } = findingsOf('contracts');
const MAX_NAMED = 8;

export interface GovernanceFacts {
  readonly control: TimelockControl;
  readonly proposals: readonly Proposal[];
  /** Whether all logs were searched. */
  readonly isComplete: boolean;
}

export interface ContractFacts {
  /** Of the Network. */
  readonly name: string;
  readonly view: ChainView;
  /** In a joint network, the one in force. */
  readonly agreement: Agreement | undefined;
  /** Or why it is not known. It is read only from contracts of 0.3.0. */
  readonly governance: GovernanceFacts | string | undefined;
}

export function checkContracts({ name, view, agreement, governance }: ContractFacts): readonly Finding[] {
  const findings = [
    ...(governance === undefined ? [] : checkGovernance(governance)),
    ...exposuresOf(view, ownerNames(agreement)).map((message) => warning(message, MOVE_FIX)),
    ...(view.contractsRelease === '0.3.0' ? checkWithoutMove(agreement) : []),
  ];
  if (findings.length === 0) return [ok(`Network ${name} has the contracts of ${view.contractsRelease}.`)];
  return findings.map((finding) => ({ ...finding, message: `Network ${name}: ${finding.message}` }));
}

const listed = (all: readonly string[]): string =>
  all.slice(0, MAX_NAMED).join(', ') + (all.length > MAX_NAMED ? ' and more' : '');

function checkGovernance(facts: GovernanceFacts | string): Finding[] {
  if (typeof facts === 'string') return [unknown(`It is not known who controls the timelock. ${facts}`)];
  const { control, proposals, isComplete } = facts;
  const changes = [
    ...control.strangers.map(({ account, power }) => `${account} is ${power}`),
    ...control.lostRoles.map((role) => `the role ${role} was taken away`),
  ];
  const suspect = proposals
    .filter(
      ({ state, otherCalls }) => ['Pending', 'Active', 'Succeeded', 'Queued'].includes(state) && otherCalls.length > 0,
    )
    .map(({ id }) => shortId(id));
  return [
    changes.length > 0 &&
      error(
        `The timelock is captured, and no longer obeys the deposits alone: ${listed(changes)}.`,
        `Do not follow its recommended image. ${MOVE_FIX}`,
      ),
    suspect.length > 0 &&
      warning(
        `These proposals make calls that could capture the timelock, and never expire once they pass: ${listed(suspect)}.`,
        'Read them with murmur govern list, and vote against them. If one has passed, give notice: see docs/market/moving.md.',
      ),
    !isComplete &&
      unknown(
        'The endpoint gives few logs at a time, so a capture of the timelock may be missed. Name another with --rpc.',
      ),
  ].filter((finding) => finding !== false);
}

/** What can be fixed on the old contracts. */
function checkWithoutMove(agreement: Agreement | undefined): Finding[] {
  const accepts = agreement?.chain?.accepts;
  return [
    accepts !== undefined &&
      accepts.minPay === undefined &&
      warning(
        'Jobs are matched as in 0.3.0, so tiny ones can block all places.',
        'When all owners have upgraded, run murmur network propose --min-pay TOKENS.',
      ),
    warning(
      'murmur 0.3.0 verifies these contracts by old transactions, which endpoints drop from their index. Buyers and owners that use it can then no longer submit jobs or connect.',
      'Have them upgrade murmur, which finds the transactions in their blocks. The file of the deployment stays valid.',
    ),
  ].filter((finding) => finding !== false);
}
