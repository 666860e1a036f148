/** Shows an agreement, asks the administrator, and has the operator sign it. The authority key never leaves the cluster. */

import type { Connection } from '../../client/cluster/connection.ts';
import { failed, usageError } from '../../client/errors.ts';
import { deepEqual } from '../../lib/base/index.ts';
import {
  type Agreement,
  agreementDigest,
  encodeAgreements,
  maySign,
  type PendingAgreement,
  printable,
  resolveAgreements,
  type SignedAgreement,
} from '../../network/joint/index.ts';
import type { Io } from '../io.ts';
import { confirm } from '../io.ts';
import { checkAddresses } from './check-addresses.ts';
import {
  authorityOf,
  changeSpec,
  checkNoOtherModels,
  isObserved,
  type JointNetwork,
  type NetworkFlags,
  waitFor,
} from './joint-network.ts';
import { askHub, costOf, type MeasureBase, type ModelCost } from './model-cost.ts';
import { reviewLines, shortDigest } from './review.ts';

/** The limit of `spec.approved`. */
const MAX_APPROVED = 256;

export interface ApprovalFlags extends NetworkFlags {
  readonly yes?: boolean;
  /** Milliseconds. */
  readonly timeout: number;
}

export interface ApprovalOptions {
  readonly connection: Connection;
  readonly network: JointNetwork;
  /** The record, merged with the agreement to sign. */
  readonly list: readonly SignedAgreement[];
  readonly pending: PendingAgreement;
  readonly flags: ApprovalFlags;
}

/** The costs of an agreement's models, by uid. @throws CommandError if one is refused */
export async function checkedCosts(
  { models }: Pick<Agreement, 'models'>,
  measureBase: MeasureBase,
): Promise<ReadonlyMap<string, ModelCost>> {
  const costs = await Promise.all(models.map(async (model) => ({ model, cost: await costOf(model, measureBase) })));
  const problems = costs.flatMap(({ model, cost }) =>
    cost.problems.map((problem) => `Model ${model.name}: ${problem}`),
  );
  if (problems.length > 0) throw failed(problems.join('\n'), 'The agreement has to be proposed again without this.');
  return new Map(costs.map(({ model, cost }) => [model.uid, cost]));
}

/** @returns the record with our signature. @throws CommandError */
export async function approve(options: ApprovalOptions, io: Io): Promise<readonly SignedAgreement[]> {
  const { connection, network, list, pending, flags } = options;
  const { agreement, digest } = pending;
  const { current, chain } = resolveAgreements(list);
  const authority = authorityOf(network, current);
  const isSigned = (all: readonly SignedAgreement[]) => entryOf(all, digest)?.signatures[authority] !== undefined;
  if (!isSigned(list)) {
    const costs = await checkedCosts(agreement, askHub(io));
    const verdict = maySign(list, digest, authority);
    if (!verdict.ok) throw failed(verdict.message);
    checkOurCard(network, agreement, current, authority);
    checkAddresses(agreement, current);
    const isJoining = !current?.owners.some((one) => one.authority === authority);
    // The last signature puts the agreement in force at once.
    if (isJoining && pending.missing.length === 1) await checkNoOtherModels(connection, network.name, agreement);
    const earlier = chain.map((one) => one.agreement);
    io.err.write(`${reviewLines({ agreement, earlier, authority, costs }).join('\n')}\n\n`);
    if (flags.yes !== true)
      await confirm('A signature cannot be taken back. Type yes to sign.', 'Nothing was signed.', io);
  }
  const agreements = encodeAgreements([...chain, ...[entryOf(list, digest) ?? []].flat()]);
  const without = (approved: readonly string[] = []) => approved.filter((one) => one !== digest);
  await changeSpec(connection, network.name, (spec) => ({
    agreements,
    approved: [...without(spec.approved), digest].slice(-MAX_APPROVED),
  }));
  const result = async ({ object, record }: JointNetwork) => {
    if (isSigned(record)) return record;
    const refusal = isObserved(object) && object.status?.pending?.find((one) => one.digest === digest)?.refusal;
    if (!refusal) return undefined;
    await changeSpec(connection, network.name, (spec) => ({ approved: without(spec.approved) }));
    throw failed(`The operator does not sign: ${printable(refusal)}`);
  };
  return waitFor(connection, network.name, { what: 'signed the agreement', timeout: flags.timeout, result }, io);
}

export const entryOf = (list: readonly SignedAgreement[], digest: string): SignedAgreement | undefined =>
  list.find(({ agreement }) => agreementDigest(agreement) === digest);

/** Whoever proposes could give our weight to seats of its own. */
function checkOurCard(
  network: JointNetwork,
  agreement: Agreement,
  current: Agreement | undefined,
  authority: string,
): void {
  const [listed, before] = [agreement, current].map((one) => {
    const found = one?.owners.find((owner) => owner.authority === authority);
    return found && { owner: found.owner, authority, seats: found.seats };
  });
  if (listed === undefined || deepEqual(listed, before) || deepEqual(listed, network.object.status?.card)) return;
  throw failed(
    'The agreement has another name, other seats or other addresses for you than your card.',
    `Have it proposed again with the card that this writes: murmur network init ${network.name} --owner ${network.object.spec.owner}`,
  );
}

/** The one of some pending agreements that is meant. @param start the beginning of its digest. @throws CommandError */
export function choosePending(
  all: readonly PendingAgreement[],
  start: string | undefined,
  how: string,
): PendingAgreement {
  const [found, ...others] = all.filter(({ digest }) => digest.startsWith(start ?? ''));
  if (found !== undefined && others.length === 0) return found;
  if (all.length === 0) throw failed('No agreement waits for signatures.', 'See `murmur network status`.');
  const lines = all.map(
    (one) =>
      `  ${shortDigest(one.digest)}  number ${one.agreement.number}, signed by ${one.signedBy.join(', ') || 'nobody'}`,
  );
  const what =
    found === undefined
      ? `No pending agreement has the digest ${start}. These are pending`
      : 'Several agreements are pending';
  throw usageError(`${what}:\n${lines.join('\n')}`, `Choose one: ${how}`);
}

/** How far an agreement is, for the output of commands. */
export interface Progress {
  readonly number: number;
  readonly digest: string;
  readonly complete: boolean;
  readonly missing: readonly string[];
}

export function progressOf(list: readonly SignedAgreement[], agreement: Agreement): Progress {
  const digest = agreementDigest(agreement);
  const { chain, pending } = resolveAgreements(list);
  const missing = pending.find((one) => one.digest === digest)?.missing ?? [];
  return { number: agreement.number, digest, complete: entryOf(chain, digest) !== undefined, missing };
}

export const progressText = ({ number, digest, complete, missing }: Progress): string =>
  `Agreement ${number} (${shortDigest(digest)}) ${complete ? 'has all signatures' : `waits for ${missing.join(', ') || 'nobody: another has replaced it'}`}.`;
