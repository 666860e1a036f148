/** The first steps of a study: one owner invites, and the others accept. See docs/adr/0066 and 0140. */
import { randomUUID } from 'node:crypto';
import type { Connection } from '../../../client/cluster/connection.ts';
import { usageError } from '../../../client/errors.ts';
import { given, quoted } from '../../../client/repeated-flags.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import type { Profile } from '../../../ml/data/index.ts';
import { type AgreedModel, type Card, isSummed, printable, skipsAbsent } from '../../../network/joint/index.ts';
import { checkSumFlag, withRoundsFlags } from '../../common-rounds/choice.ts';
import type { Io } from '../../io.ts';
import { checkedCosts, progressText } from '../../network/approval.ts';
import { readInvitation, writeOwnFile } from '../../network/files.ts';
import { signGiven, withRecord } from '../../network/given-agreements.ts';
import { readNetwork } from '../../network/joint-network.ts';
import { checkOwnCode, codeFor, type OwnCodeFlags } from '../../network/own-code.ts';
import { type OwnFile, type OwnFileFlags, ownCategories, ownClasses } from '../../network/own-table.ts';
import { modelOf } from '../../network/proposal.ts';
import { modelLines } from '../../network/review.ts';
import { earlierRun, type SingleSeatFlags, withSeat } from '../../network/single-seat.ts';
import { agreementFrom, schemaOf, takesProfiles, widened } from '../../network/study/common-model.ts';
import { profileLines } from '../../network/study/comparison.ts';
import {
  type Answer,
  agreementFile,
  answerFile,
  decodeAnswer,
  decodeInvitation,
  type Invitation,
  type OwnerProfiles,
  subjectOf,
} from '../../network/study/formats.ts';
import { agreementContent, recordMailed, STATISTICS } from '../../network/study/mailed.ts';
import { noteOf, writeNotes } from '../../network/study/notes.ts';
import { type OfferFlags, offerOf, rememberedFile } from '../../network/study/offer.ts';
import { type CheckedTable, compareOwnFile } from '../../network/study/own-check.ts';
import { checkEnoughPartners, checkInvited, checkPartners } from '../../network/study/partners.ts';
import { checkPublicRows } from '../../network/study/public-rows.ts';
import {
  canOmitCategories,
  droppedSumNotes,
  isReserved,
  reservedSchemaLines,
  type StatisticsFlags,
  sharedProfile,
} from '../../network/study/sharing.ts';
import { printJson } from '../../render/json.ts';
import { nodeConfigWords } from '../../train/code/node-config.ts';

type OwnFlags = OwnFileFlags & OwnCodeFlags & StatisticsFlags;

type InviteFlags = OfferFlags & OwnFlags & { readonly partners?: readonly string[] };

type AcceptFlags = SingleSeatFlags & OwnFlags & { readonly addClasses?: readonly string[] };

const NO_TABLE: CheckedTable = { profile: undefined, warnings: [] };

/** Writes our card, a Model for our file and the statistics of that file to an invitation, and shows what these reveal. */
export async function networkInvite(flags: InviteFlags, io: Io): Promise<void> {
  const partners = checkPartners(flags);
  checkSumFlag(flags);
  if (flags.secureSum === true) checkEnoughPartners(partners, flags.skipAbsentOwners);
  const { offered, own, isStarted } = await offerOf(flags, io);
  const manifest = withRoundsFlags(offered, flags);
  const { name = manifest.metadata.name, out = `${name}-invitation.json` } = flags;
  const { model: made, notes } = modelOf({ ...manifest, metadata: { name } }, undefined, randomUUID);
  if (isSummed(made)) checkEnoughPartners(partners, skipsAbsent(made));
  for (const note of notes) io.note(note);
  const costs = await checkedCosts({ models: [made] }, async () => 'not asked');
  await checkPublicRows(made, io);
  // A Model that was made from the code fits it.
  const checked =
    made.spec.code === undefined || flags.model !== undefined ? await checkOwn(made, own, flags, [], io) : NO_TABLE;
  const profile = sharedProfile(made, checked.profile, flags);
  await withSeat(made, { ...flags, isStarted }, io, async (connection, card) => {
    const earlier = noteOf(await readNetwork(connection, name), 'invitation')?.model;
    const invitation: Invitation = {
      card,
      // An unchanged model keeps its uid, since another owner may have signed it.
      model: earlier !== undefined && deepEqual(earlier.spec, made.spec) ? earlier : made,
      ...(partners && { partners }),
      ...(profile && { profile, ...(flags.model === undefined && { poolsScaling: true as const }) }),
    };
    await writeNotes(connection, name, { invitation, reading: own.reading });
    const file = await writeOwnFile(out, `${JSON.stringify(invitation, null, 2)}\n`, decodeInvitation, io);
    const contains = `your public keys${hasAddress(card) ? ' and address' : ''}, and the Model${schemaOf(made) ? ' with its schema' : ''}${profile ? STATISTICS : ''}`;
    await recordMailed(connection, name, { file, contains, to: partners ?? ['the invited owner'] });
    io.note(['', ...modelLines(made, costs.get(made.uid), 1 + (partners?.length ?? 1)), ''].map(printable).join('\n'));
    showProfile(made, profile, io);
    for (const note of droppedSumNotes(earlier, made)) io.note(note);
    const suggested = flags.model === undefined && made.spec.code === undefined ? schemaOf(made) : undefined;
    if (suggested !== undefined && isReserved(isSummed(made), flags))
      io.note([...reservedSchemaLines(suggested), ''].join('\n'));
    const { namespace } = connection;
    if (flags.output === 'json')
      return printJson(io.out, 'NetworkInvitation', {
        namespace,
        network: name,
        ...invitation,
        warnings: checked.warnings,
        file,
      });
    io.out.write(invitedText(invitation, out, flags, connection));
  });
}

function invitedText(
  { card, model, partners, profile }: Invitation,
  out: string,
  flags: OwnFlags,
  connection: Connection,
): string {
  const address = hasAddress(card) ? '' : ' --address HOST:30401';
  const accept = `  murmur network accept ${quoted(out)} ${model.spec.code === undefined ? 'FILE' : 'CODE'} --owner NAME${address}\n`;
  const wrote = `Wrote ${out}. It has no rows, but the Model${profile ? ' and the statistics' : ''} above.`;
  if (partners === undefined) {
    return (
      `Your authority is ${card.authority}. The other owner should see this key when it signs.\n` +
      `${wrote} If the other owner may see that, send it the file. It runs:\n${accept}` +
      `When its answer has arrived, run:\n  ${trainCommand([agreementFile(model.name)], flags, connection)}\n` +
      'This invitation is for one other owner. For more, run this again with --partners and their names.\n'
    );
  }
  const answers = partners.map((owner) => answerFile(model.name, owner));
  return (
    `Your authority is ${card.authority}. The other owners should see this key when they sign.\n` +
    `${wrote} If ${partners.join(', ')} may see that, send them the file. Each runs${address && ', at least one of them with an address'}:\n${accept}` +
    `When their answers have arrived, run:\n  ${trainCommand(answers, flags, connection)}\n`
  );
}

/** Answers an invitation. The only invited owner knows all cards by then, so it makes the agreement, and signs it after the review. */
export async function networkAccept(path: string, flags: AcceptFlags, io: Io): Promise<void> {
  const invitation = await readInvitation(path, io);
  const { card: theirs, model: offered, partners } = invitation;
  checkInvited(invitation, flags.owner);
  if (isSummed(offered)) checkEnoughPartners(partners, skipsAbsent(offered));
  const { network: earlier, isStarted } = await earlierRun(offered.name, flags, io);
  const [seat] = earlier?.object.spec.seats ?? [];
  const isExposed = (flags.address ?? flags.expose ?? seat?.address ?? seat?.service) !== undefined;
  if ((partners?.length ?? 1) === 1 && !isExposed && !hasAddress(theirs)) {
    throw usageError(
      `${theirs.owner} has no address, so it has to reach you.`,
      'Add --address HOST:30401 or --expose LoadBalancer, or ask for an invitation with one of them.',
    );
  }
  const costs = await checkedCosts({ models: [offered] }, async () => 'not asked');
  const own = rememberedFile(flags, earlier && noteOf(earlier, 'reading'), io);
  const isCode = (await codeFor(offered, flags.file, io)) !== undefined;
  const classes = isCode ? [] : ownClasses(offered, flags.addClasses, io);
  const keepsBack = !isCode && isReserved(isSummed(offered), flags) && canOmitCategories(offered);
  const categories = isCode
    ? []
    : await ownCategories(widened(offered, [{ categories: [], classes }]), own, keepsBack, io);
  const model = widened(offered, [{ categories, classes }]);
  const others = invitation.profile === undefined ? [] : [{ owner: theirs.owner, profile: invitation.profile }];
  const checked = await checkOwn(model, own, flags, others, io);
  const obstacle = takesProfiles(invitation) ? undefined : 'the invitation asks for none';
  const profile = sharedProfile(model, checked.profile, { ...flags, obstacle });
  if (partners !== undefined)
    io.note(['', ...modelLines(model, costs.get(model.uid), 1 + partners.length), ''].map(printable).join('\n'));
  showProfile(model, profile, io);
  for (const note of droppedSumNotes(earlier && noteOf(earlier, 'invitation')?.model, model)) io.note(note);
  await withSeat(model, { ...flags, isStarted }, io, async (connection, card) => {
    if (card.authority === theirs.authority)
      throw usageError(
        'The invitation comes from this cluster.',
        'Each owner needs its own: set --kubeconfig or --context.',
      );
    await writeNotes(connection, model.name, { invitation, reading: own.reading });
    const answer = { answers: subjectOf(offered), card, categories, classes, ...(profile && { profile }) };
    const reply = { invitation, answer, warnings: checked.warnings };
    await (partners === undefined ? signAgreement : writeAnswer)(connection, reply, flags, io);
  });
}

interface Reply {
  readonly invitation: Invitation;
  readonly answer: Answer;
  readonly warnings: readonly string[];
}

async function signAgreement(
  connection: Connection,
  { invitation, answer, warnings }: Reply,
  flags: AcceptFlags,
  io: Io,
): Promise<void> {
  const { card, model } = invitation;
  const { out = agreementFile(model.name) } = flags;
  const { agreements, profiles } = agreementFrom(invitation, [answer]);
  const offered = await withRecord(connection, agreements, { ...flags, network: model.name });
  const progress = await signGiven(connection, offered, { ...flags, out, profiles }, io);
  await recordMailed(connection, model.name, {
    file: progress.file,
    contains: agreementContent(profiles),
    to: [card.owner],
  });
  if (flags.output === 'json') return printJson(io.out, 'AgreementSigned', { ...progress, warnings });
  io.out.write(
    `${progressText(progress)}\nWrote ${out}. Send it to ${card.owner}. Then run this, which waits for its signature:\n` +
      `  ${trainCommand([out], flags, connection)}\n`,
  );
}

async function writeAnswer(
  connection: Connection,
  { invitation, answer, warnings }: Reply,
  flags: AcceptFlags,
  io: Io,
): Promise<void> {
  const { card, model, partners = [] } = invitation;
  const { out = answerFile(model.name, flags.owner) } = flags;
  const file = await writeOwnFile(out, `${JSON.stringify(answer, null, 2)}\n`, decodeAnswer, io);
  const to = [card.owner, ...partners.filter((owner) => owner !== flags.owner)];
  const added =
    [...answer.categories.flat(), ...answer.classes].length === 0 ? '' : ', the categories and classes that you add';
  const contains = `your public keys${hasAddress(answer.card) ? ' and address' : ''}${added}${answer.profile ? STATISTICS : ''}`;
  await recordMailed(connection, model.name, { file, contains, to });
  if (flags.output === 'json')
    return printJson(io.out, 'InvitationAnswer', {
      namespace: connection.namespace,
      network: model.name,
      ...answer,
      warnings,
      file,
    });
  io.out.write(
    `Your authority is ${answer.card.authority}. The other owners should see this key when they sign.\n` +
      `Wrote ${out}. It binds you to nothing, and has no rows, but ${contains}.\n` +
      (warnings.length === 0
        ? ''
        : 'To follow one of the warnings above, first run this again with its flag. The earlier flags for your file stay.\n') +
      `If ${to.join(', ')} may see that, send the file to ${card.owner}. When its agreement has arrived, run:\n` +
      `  ${trainCommand([agreementFile(model.name)], flags, connection)}\n`,
  );
}

const hasAddress = ({ seats }: Card): boolean => seats.some(({ addresses }) => addresses.length > 0);

function showProfile(model: AgreedModel, profile: Profile | undefined, io: Io): void {
  if (profile !== undefined) io.note([...profileLines(profile, schemaOf(model) ?? {}, isSummed(model)), ''].join('\n'));
}

async function checkOwn(
  model: AgreedModel,
  own: OwnFile,
  flags: OwnFlags,
  others: OwnerProfiles,
  io: Io,
): Promise<CheckedTable> {
  const source = await codeFor(model, flags.file, io);
  if (source === undefined) return compareOwnFile(model, own, others, io);
  await checkOwnCode(model, source, flags, io);
  return NO_TABLE;
}

/** How a file is read is remembered, so only the flags of code are repeated. */
const trainCommand = (
  received: readonly string[],
  { file, config = {}, nodeConfig, root, loss, ignoreStrategy, python }: OwnFlags,
  { where }: Connection,
): string =>
  [
    'murmur network train',
    ...[...received, file].map(quoted),
    ...Object.entries(config).flatMap(([name, value]) => given('--config', `${name}=${value}`)),
    ...nodeConfigWords(nodeConfig).flatMap((word) => given('--node-config', word)),
    ...given('--root', root),
    ...given('--loss', loss),
    ...(ignoreStrategy ? ['--ignore-strategy'] : []),
    ...given('--python', python),
    where,
  ].join(' ');
