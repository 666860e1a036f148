/** The first two steps of two owners: one invites, and the other accepts. See docs/adr/0066. */
import { randomUUID } from 'node:crypto';
import { API_VERSION } from '../../../api/index.ts';
import type { Connection } from '../../../client/cluster/connection.ts';
import { usageError } from '../../../client/errors.ts';
import { given, quoted } from '../../../client/repeated-flags.ts';
import { type AgreedModel, decodeInvitation, fromAgreed, printable } from '../../../network/joint/index.ts';
import { roundsBetweenOwners } from '../../common-rounds/choice.ts';
import type { Io } from '../../io.ts';
import { checkedCosts, progressText } from '../../network/approval.ts';
import { readInvitation, readModels, writeOwnFile } from '../../network/files.ts';
import { signGiven } from '../../network/given-agreements.ts';
import { recordInvitation } from '../../network/invited-model.ts';
import { checkOwnCode, codeFor, modelOfCode, type OwnCodeFlags } from '../../network/own-code.ts';
import {
  checkOwnFile,
  type OwnFileFlags,
  suggestSpec,
  withOwnCategories,
  withOwnClasses,
} from '../../network/own-table.ts';
import { firstAgreement, modelOf } from '../../network/proposal.ts';
import { modelLines } from '../../network/review.ts';
import { type SingleSeatFlags, withSeat } from '../../network/single-seat.ts';
import { printJson } from '../../render/json.ts';
import { nodeConfigWords } from '../../train/code/node-config.ts';
import { findCode } from '../../train/code/source.ts';
import type { InspectFlags } from '../../train/inspect.ts';
import { modelNameOf } from '../../train/new-model.ts';
import type { ManifestObject } from '../../up/manifest.ts';

type OwnFlags = OwnFileFlags & OwnCodeFlags;

interface InviteFlags extends SingleSeatFlags, InspectFlags, OwnCodeFlags {
  readonly name?: string;
  readonly model?: string;
}

/** Writes our card and a Model for our file to an invitation, and shows what that reveals. */
export async function networkInvite(flags: InviteFlags, io: Io): Promise<void> {
  const { manifest, notes: ofRounds } = roundsBetweenOwners(await manifestOf(flags, io), flags);
  const { name = manifest.metadata.name, out = `${name}-invitation.json` } = flags;
  const { model, notes } = modelOf({ ...manifest, metadata: { name } }, undefined, randomUUID);
  for (const note of [...notes, ...ofRounds]) io.note(note);
  const costs = await checkedCosts({ models: [model] }, async () => 'not asked');
  // A Model that was made from the code fits it.
  if (model.spec.code === undefined || flags.model !== undefined) await checkOwn(model, flags, io);
  await withSeat(model, flags, io, async (connection, card) => {
    const invitation = await recordInvitation(connection, { card, model });
    const file = await writeOwnFile(out, `${JSON.stringify(invitation, null, 2)}\n`, decodeInvitation, io);
    io.note(['', ...modelLines(model, costs.get(model.uid), 2), ''].map(printable).join('\n'));
    const { namespace } = connection;
    if (flags.output === 'json')
      return printJson(io.out, 'NetworkInvitation', { namespace, network: name, ...invitation, file });
    const address = (flags.address ?? flags.expose) === undefined ? ' --address HOST:30401' : '';
    io.out.write(
      `Your authority is ${card.authority}. The other owner should see this key when it signs.\n` +
        `Wrote ${out}. It has no rows, but the Model above. If the other owner may see that, send it the file. It runs:\n` +
        `  murmur network accept ${quoted(out)} ${model.spec.code === undefined ? 'FILE' : 'CODE'} --owner NAME${address}\n` +
        `When its answer has arrived, run:\n  ${trainCommand(agreementFile(name), flags, connection)}\n`,
    );
  });
}

/** Makes the first agreement from an invitation and our card, and signs it after the review. */
export async function networkAccept(
  invitation: string,
  flags: SingleSeatFlags & OwnFlags & { readonly addClasses?: readonly string[] },
  io: Io,
): Promise<void> {
  const { card: theirs, model: offered } = await readInvitation(invitation, io);
  if (theirs.owner === flags.owner)
    throw usageError(`The invitation is from ${theirs.owner}.`, 'Set --owner to your own name.');
  if ((flags.address ?? flags.expose) === undefined && theirs.seats.every(({ addresses }) => addresses.length === 0)) {
    throw usageError(
      `${theirs.owner} has no address, so it has to reach you.`,
      'Add --address HOST:30401 or --expose LoadBalancer, or ask for an invitation with one of them.',
    );
  }
  await checkedCosts({ models: [offered] }, async () => 'not asked');
  const isCode = (await codeFor(offered, flags.file, io)) !== undefined;
  const model = isCode ? offered : await withOwnCategories(withOwnClasses(offered, flags.addClasses, io), flags, io);
  await checkOwn(model, flags, io);
  const { name, spec, uid } = model;
  const { out = agreementFile(name) } = flags;
  await withSeat(model, flags, io, async (connection, ours) => {
    if (ours.authority === theirs.authority)
      throw usageError(
        'The invitation comes from this cluster.',
        'Each owner needs its own: set --kubeconfig or --context.',
      );
    // With the uid of the invitation, a second run gives the same agreement. An owner signs only one first agreement.
    const { agreement } = firstAgreement(
      name,
      { cards: [theirs, ours], models: [modelObject(name, fromAgreed(spec))] },
      () => uid,
    );
    const progress = await signGiven(connection, [{ agreement, signatures: {} }], { ...flags, network: name, out }, io);
    if (flags.output === 'json') return printJson(io.out, 'AgreementSigned', progress);
    io.out.write(
      `${progressText(progress)}\nWrote ${out}. Send it to ${theirs.owner}, who signs it and sends it back. Then run:\n` +
        `  ${trainCommand(out, flags, connection)}\n`,
    );
  });
}

async function checkOwn(model: AgreedModel, flags: OwnFlags, io: Io): Promise<void> {
  const source = await codeFor(model, flags.file, io);
  return source === undefined ? checkOwnFile(model, flags, io) : checkOwnCode(model, source, flags, io);
}

async function manifestOf(flags: InviteFlags, io: Io): Promise<ManifestObject> {
  if (flags.model === undefined) {
    const source = await findCode(flags.file, io.folder);
    if (source !== undefined) return modelOfCode(source, flags, io);
    const spec = await suggestSpec(flags, io);
    return modelObject(modelNameOf(spec.data.label ?? ''), spec);
  }
  const [manifest, ...others] = await readModels(flags.model, io);
  if (manifest !== undefined && others.length === 0) return manifest;
  throw usageError(
    `${flags.model} has several Models.`,
    'Invite with one. Add the others later: murmur network propose',
  );
}

const modelObject = (name: string, spec: object): ManifestObject => ({
  apiVersion: API_VERSION,
  kind: 'Model',
  metadata: { name },
  spec,
});

const agreementFile = (name: string): string => `${name}-agreement.json`;

const trainCommand = (
  agreement: string,
  { file, label, dialect = [], config = {}, nodeConfig, root, loss, ignoreStrategy, python }: OwnFlags,
  { where }: Connection,
): string =>
  [
    'murmur network train',
    quoted(agreement),
    quoted(file),
    ...given('--label', label),
    ...dialect.flatMap((field) => given('--dialect', field)),
    ...Object.entries(config).flatMap(([name, value]) => given('--config', `${name}=${value}`)),
    ...nodeConfigWords(nodeConfig).flatMap((word) => given('--node-config', word)),
    ...given('--root', root),
    ...given('--loss', loss),
    ...(ignoreStrategy ? ['--ignore-strategy'] : []),
    ...given('--python', python),
    where,
  ].join(' ');
