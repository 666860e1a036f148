import { type Connection, withConnection } from '../../../client/cluster/connection.ts';
import { failed } from '../../../client/errors.ts';
import {
  agreementDigest,
  decodeAgreements,
  encodeAgreements,
  mergeAgreements,
  resolveAgreements,
  type SignedAgreement,
} from '../../../joint/index.ts';
import type { Io } from '../../io.ts';
import {
  type ApprovalFlags,
  approve,
  choosePending,
  entryOf,
  progressOf,
  progressText,
} from '../../network/approval.ts';
import { readAgreements, writeOwnFile } from '../../network/files.ts';
import {
  authorityOf,
  changeSpec,
  checkNoOtherModels,
  type JointNetwork,
  type NetworkFlags,
  readNetwork,
  waitFor,
} from '../../network/joint-network.ts';
import { printJson } from '../../render/json.ts';

export interface SignFlags extends ApprovalFlags {
  readonly digest?: string;
  readonly out?: string;
}

/** Has the operator sign the agreement in some files, and writes all signatures to the first. */
export async function networkSign(files: readonly string[], flags: SignFlags, io: Io): Promise<void> {
  const given = await readAgreements(files, io);
  const { out = files[0] ?? '' } = flags;
  const { list, agreement } = await withConnection(flags, io, async (connection) => {
    const { network, list, pending, current } = await withRecord(connection, given, flags);
    if (pending.length === 0 && current !== undefined) return { list, agreement: current };
    const chosen = choosePending(pending, flags.digest, 'add --digest DIGEST');
    const record = await approve({ connection, network, list, pending: chosen, flags }, io);
    return { list: await mergeAgreements(list, record), agreement: chosen.agreement };
  });
  const { chain } = resolveAgreements(list);
  const isShared = ({ agreement }: SignedAgreement) => entryOf([...given, ...chain], agreementDigest(agreement));
  const file = await writeOwnFile(out, encodeAgreements(list.filter(isShared)), decodeAgreements, io);
  const progress = progressOf(list, agreement);
  if (flags.output === 'json') return printJson(io.out, 'AgreementSigned', { ...progress, file });
  const next = progress.complete ? `Send it to all owners. Each runs: murmur network join ${out}` : 'Send it to them.';
  io.out.write(`${progressText(progress)}\nWrote the signatures to ${out}. ${next}\n`);
}

/** Has the operator sign a successor that has come over the network. */
export function networkApprove(digest: string | undefined, flags: ApprovalFlags, io: Io): Promise<void> {
  return withConnection(flags, io, async (connection) => {
    const network = await readNetwork(connection, flags.network);
    const all = resolveAgreements(network.record).pending;
    const unsigned = all.filter(({ signedBy }) => !signedBy.includes(network.object.spec.owner));
    const candidates = digest === undefined && unsigned.length > 0 ? unsigned : all;
    const pending = choosePending(candidates, digest, 'murmur network approve DIGEST');
    const record = await approve({ connection, network, list: network.record, pending, flags }, io);
    const progress = progressOf(record, pending.agreement);
    if (flags.output === 'json') return printJson(io.out, 'AgreementSigned', progress);
    io.out.write(`${progressText(progress)}\n`);
  });
}

/** Gives the operator an agreement with all signatures, and waits until it is in force. */
export async function networkJoin(
  files: readonly string[],
  flags: NetworkFlags & { readonly timeout: number },
  io: Io,
): Promise<void> {
  const given = await readAgreements(files, io);
  await withConnection(flags, io, async (connection) => {
    const { network, pending, current, chain } = await withRecord(connection, given, flags);
    const authority = authorityOf(network, current);
    if (!current?.owners.some((one) => one.authority === authority)) {
      const last = pending.at(-1);
      if (last === undefined)
        throw failed('The agreement does not list your authority.', 'Have it proposed with your card.');
      throw failed(
        `Agreement ${last.agreement.number} lacks the signatures of ${last.missing.join(', ')}.`,
        'Each of them runs `murmur network sign`. If they have signed copies, pass all of these.',
      );
    }
    const isMember = resolveAgreements(network.record).current?.owners.some((one) => one.authority === authority);
    if (!isMember) await checkNoOtherModels(connection, network.name, current);
    const agreements = encodeAgreements([...chain, ...pending.flatMap(({ digest }) => entryOf(given, digest) ?? [])]);
    await changeSpec(connection, network.name, () => ({ agreements }));
    const result = ({ object: { status } }: JointNetwork) =>
      (status?.agreement?.number ?? 0) >= current.number ? status?.agreement : undefined;
    const what = 'put the agreement in force';
    const inForce = await waitFor(connection, network.name, { what, timeout: flags.timeout, result }, io);
    const [owners, models] = [current.owners.map(({ owner }) => owner), current.models.map(({ name }) => name)];
    const joined = { namespace: connection.namespace, network: network.name, ...inForce, owners, models };
    if (flags.output === 'json') return printJson(io.out, 'NetworkJoined', joined);
    io.out.write(
      `Agreement ${inForce.number} is in force in network ${network.name}. Owners: ${owners.join(', ')}. Models: ${models.join(', ') || 'none'}.\n` +
        `To follow it: murmur network status ${network.name} ${connection.where}\n`,
    );
  });
}

/** Merges what files have into the record. `pending` has only agreements of the files. */
async function withRecord(connection: Connection, given: readonly SignedAgreement[], flags: NetworkFlags) {
  const network = await readNetwork(connection, flags.network, given[0]?.agreement.name);
  const list = await mergeAgreements(network.record, given);
  const { pending, ...resolved } = resolveAgreements(list);
  const newest = given.toSorted((a, b) => b.agreement.number - a.agreement.number)[0]?.agreement;
  if (newest === undefined) throw failed('The file has no agreement.', 'Use a file of `murmur network propose`.');
  const offered = pending.filter(({ digest }) => entryOf(given, digest) !== undefined);
  if (offered.length === 0 && entryOf(resolved.chain, agreementDigest(newest)) === undefined) {
    throw failed(
      resolved.current === undefined
        ? `Agreement ${newest.number} follows one that is missing, or lacks valid signatures.`
        : `Agreement ${newest.number} of the file does not follow agreement ${resolved.current.number}, which is in force.`,
      'It is outdated, damaged or for another network. Ask for a new file.',
    );
  }
  return { ...resolved, network, list, pending: offered };
}
