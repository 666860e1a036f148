import { randomUUID } from 'node:crypto';
import { basename, extname } from 'node:path';
import { withConnection } from '../../../client/cluster/connection.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { FULL_FACTOR, isRecord } from '../../../lib/base/index.ts';
import {
  type Agreement,
  decodeAgreements,
  encodeAgreements,
  maySign,
  resolveAgreements,
  type SignedAgreement,
} from '../../../network/joint/index.ts';
import { wishedChain } from '../../chain/agreed-chain.ts';
import type { ChainFlags } from '../../chain/connect.ts';
import { hasPolicy, type PolicyFlags } from '../../chain/policy.ts';
import type { Io } from '../../io.ts';
import { type ApprovalFlags, checkedCosts, progressOf, progressText } from '../../network/approval.ts';
import { checkAddresses } from '../../network/check-addresses.ts';
import { readCard, readModels, writeOwnFile } from '../../network/files.ts';
import { readNetwork } from '../../network/joint-network.ts';
import { firstAgreement, type Proposal, type Wishes } from '../../network/proposal.ts';
import { nextAgreement, submit } from '../../network/successor.ts';
import { printJson } from '../../render/json.ts';

export interface ProposeFlags extends ApprovalFlags, ChainFlags, PolicyFlags {
  readonly model?: readonly string[];
  readonly removeOwner?: readonly string[];
  readonly removeModel?: readonly string[];
  readonly removeChain?: boolean;
  readonly weight?: ReadonlyMap<string, string>;
  readonly factor?: ReadonlyMap<string, string>;
  readonly out?: string;
}

/** Makes a first agreement from cards, or a successor of the one in force. */
export async function networkPropose(cardFiles: readonly string[], flags: ProposeFlags, io: Io): Promise<void> {
  const wishes = {
    cards: await Promise.all(cardFiles.map((file) => readCard(file, io))),
    models: (await Promise.all((flags.model ?? []).map((file) => readModels(file, io)))).flat(),
    removeOwners: flags.removeOwner ?? [],
    removeModels: flags.removeModel ?? [],
    weights: new Map([...(flags.weight ?? [])].map(([owner, weight]) => [owner, Number(weight)])),
    factors: new Map(
      [...(flags.factor ?? [])].map(([owner, factor]) => [owner, Math.round(FULL_FACTOR * Number(factor))]),
    ),
  };
  if (cardFiles.length > 0 && flags.network === undefined) return proposeFirst(undefined, wishes, flags, io);
  await withConnection(flags, io, async (connection) => {
    const network = await readNetwork(connection, flags.network);
    const { current, chain } = resolveAgreements(network.record);
    if (current === undefined) return proposeFirst(network.name, wishes, flags, io);
    // Our own seats and addresses may have changed.
    const { card } = network.object.status ?? {};
    const own = card === undefined || wishes.removeOwners.includes(card.owner) ? [] : [card];
    const agreed = await wishedChain({ connection, network, present: current.chain, flags }, io);
    const proposal = nextAgreement(network, { ...wishes, chain: agreed, cards: [...own, ...wishes.cards] });
    if (flags.out !== undefined) return writeProposal(proposal, chain, flags.out, flags, io);
    const added = proposal.agreement.owners.find(
      (one) => !current.owners.some(({ authority }) => authority === one.authority),
    );
    if (added !== undefined) {
      throw usageError(`${added.owner} is new, and can get the agreement only as a file.`, 'Name one with --out.');
    }
    const progress = await submit(connection, network, proposal, flags, io);
    if (flags.output === 'json') return printJson(io.out, 'AgreementProposed', { ...progress, notes: proposal.notes });
    io.out.write(`${progressText(progress)} The others get it over the network, and run: murmur network approve\n`);
  });
}

export function networkLeave(name: string | undefined, flags: ApprovalFlags, io: Io): Promise<void> {
  return withConnection(flags, io, async (connection) => {
    const network = await readNetwork(connection, name);
    const { current, pending } = resolveAgreements(network.record);
    const { owner } = network.object.spec;
    const remove = `kubectl delete networks.murmuration.dev ${network.name} -n ${connection.namespace}`;
    const isListed = (agreement: Agreement | undefined) =>
      agreement?.owners.some((one) => one.owner === owner) === true;
    if (!isListed(current) || current?.owners.length === 1) {
      throw failed(`Network ${network.name} has no agreement in force between you and others.`, `Delete it: ${remove}`);
    }
    const earlier = pending.findLast(({ signedBy }) => signedBy.includes(owner));
    const progress =
      earlier === undefined || isListed(earlier.agreement)
        ? await submit(connection, network, nextAgreement(network, { removeOwners: [owner] }), flags, io)
        : progressOf(network.record, earlier.agreement);
    if (flags.output === 'json') return printJson(io.out, 'AgreementProposed', { ...progress, notes: [] });
    io.out.write(
      `${progressText(progress)} They run: murmur network approve\n` +
        'Keep your seats running until they have, since they carry your signature and may be needed for versions.\n' +
        `Then delete the Network: ${remove}\n` +
        'Your Models keep their versions, and your validators the files that you have sent, until you delete the Models too.\n',
    );
  });
}

function proposeFirst(name: string | undefined, wishes: Wishes, flags: ProposeFlags, io: Io): Promise<void> {
  const { out } = flags;
  if (flags.removeChain === true) throw usageError('A first agreement has no chain to remove.', 'Add --network.');
  if (flags.chain !== undefined || hasPolicy(flags)) {
    throw usageError(
      'A first agreement cannot name a chain, since its digest becomes the name of the deployment.',
      'Put it in force without these flags. Then run `murmur chain deploy`, and propose again with --chain.',
    );
  }
  if (out === undefined) {
    throw usageError(
      'A first agreement travels as a file.',
      'Name one with --out. To change an agreement that is in force, add --network.',
    );
  }
  const named = wishes.models?.map(({ spec }) => isRecord(spec) && spec.network).find((one) => typeof one === 'string');
  const ofFile = /^[a-z]([-a-z0-9]{0,61}[a-z0-9])?$/.exec(basename(out, extname(out)))?.[0];
  return writeProposal(firstAgreement(name ?? named ?? ofFile ?? 'joint', wishes, randomUUID), [], out, flags, io);
}

async function writeProposal(
  { agreement, notes }: Proposal,
  chain: readonly SignedAgreement[],
  out: string,
  flags: ProposeFlags,
  io: Io,
): Promise<void> {
  await checkedCosts(agreement, async () => 'not asked');
  checkAddresses(agreement, resolveAgreements(chain).current);
  const list = [...chain, { agreement, signatures: {} }];
  const progress = progressOf(list, agreement);
  const verdict = maySign(list, progress.digest, agreement.owners[0]?.authority ?? '');
  if (!verdict.ok && verdict.reason !== 'Unknown') throw failed(verdict.message);
  if (!verdict.ok) {
    throw failed('The record has no room for this agreement.', 'Make it smaller, or start a new network.');
  }
  const file = await writeOwnFile(out, encodeAgreements(list), decodeAgreements, io);
  for (const note of notes) io.err.write(`${note}\n`);
  if (flags.output === 'json') return printJson(io.out, 'AgreementProposed', { ...progress, notes, file });
  io.out.write(`${progressText(progress)}\nEach of them runs: murmur network sign ${out}\n`);
}
