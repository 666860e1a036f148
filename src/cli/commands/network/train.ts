/** The last step of a study. Each part is skipped if it is done, so the command can be repeated. See docs/adr/0066 and 0140. */
import { type Model, type OwnReading, ownFileOf as storedFileOf } from '../../../api/index.ts';
import { type Connection, withConnection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { quoted } from '../../../client/repeated-flags.ts';
import { giveOwnData } from '../../../client/upload/own-data.ts';
import { type AgreedModel, type Agreement, resolveAgreements } from '../../../network/joint/index.ts';
import { readOwners } from '../../common-rounds/owners.ts';
import type { Io } from '../../io.ts';
import { type ApprovalFlags, checkedCosts, progressText } from '../../network/approval.ts';
import { joinGiven, signGiven, type WithRecord, withRecord } from '../../network/given-agreements.ts';
import type { JointNetwork } from '../../network/joint-network.ts';
import { codeFor, type OwnCodeFlags } from '../../network/own-code.ts';
import { type OwnFile, type OwnFileFlags, ownFileOf } from '../../network/own-table.ts';
import { checkAgainst, schemaOf } from '../../network/study/common-model.ts';
import { setLocalFields } from '../../network/study/local-fields.ts';
import { agreementContent, recordMailed } from '../../network/study/mailed.ts';
import { noteOf } from '../../network/study/notes.ts';
import { compareOwnFile } from '../../network/study/own-check.ts';
import { printResult } from '../../network/study/print-result.ts';
import { type Received, readReceived } from '../../network/study/received.ts';
import { awaitModel, awaitOwners, awaitSignatures, collectSignatures } from '../../network/study/waiting.ts';
import { type Cluster, confirmSending, findCluster, startCluster } from '../../train/cluster.ts';
import type { CodeSource } from '../../train/code/source.ts';
import { followTraining } from '../../train/follow.ts';
import { heldBackError } from '../../train/gate.ts';
import { byteProgress, runStep } from '../../train/steps.ts';
import type { Report } from '../../up/show-steps.ts';
import { type TrainCodeFlags, trainCode } from '../train-code.ts';

type Flags = ApprovalFlags & OwnFileFlags & OwnCodeFlags & Pick<TrainCodeFlags, 'givenTimeout' | 'name'>;

interface Offer {
  readonly received: Received;
  /** Before we have signed. */
  readonly offered: WithRecord;
}

/** Our part in an agreement. */
interface Part {
  readonly network: string;
  readonly node: string;
  readonly model: AgreedModel;
  readonly own: OwnFile;
  /** Our code, if the model is trained by code. */
  readonly source: CodeSource | undefined;
}

/** Signs and joins an agreement, gives our validator the file, and follows the training. @param files the agreement, or the answers to our invitation */
export async function networkTrain(files: readonly string[], flags: Flags, io: Io): Promise<void> {
  const cluster = await findCluster(flags, io);
  if (cluster.isNew)
    throw usageError('There is no cluster.', 'Set --kubeconfig to that in which you ran `invite` or `accept`.');
  try {
    await startCluster(cluster, io);
    // Ctrl-C does not abort this connection, so that an unfinished upload can be undone.
    await withConnection(cluster.flags, { ...io, signal: new AbortController().signal }, async (connection) => {
      const received = await readReceived(connection, files, flags, io);
      const offered = await withRecord(connection, received.agreements, flags);
      const part = await checkPart(connection, { received, offered, cluster }, flags, io);
      await signAndJoin(connection, { received, offered }, { ...flags, network: part.network }, io);
      await awaitOwners(connection, part.network, io);
      const before = await awaitModel(connection, part.network, part.model, flags.timeout, io);
      if (part.source !== undefined) {
        // It has asked about the cluster already.
        return trainCode(part.source, { ...flags, name: part.model.name, network: part.network, yes: true }, io);
      }
      const model = await runStep(
        'data',
        io,
        (report) => giveFile(connection, { ...part, yes: flags.yes }, before, report, io),
        () => `${flags.file} is with your validator ${part.node}`,
      );
      const trained = await followTraining(connection, model, { timeout: flags.timeout }, io);
      const command = (words: string): string => `murmur ${words} ${connection.where}`;
      printResult({ ...trained, owners: await readOwners(connection, model, io.signal) }, connection, flags, io);
      const again = `network train ${quoted(received.out)} NEW_FILE${flags.name === undefined ? '' : ` --name ${flags.name}`}`;
      if (trained.ending === 'heldBack') throw heldBackError(trained.model, command(again), command);
    });
  } catch (error) {
    throw io.signal.aborted ? failed('Interrupted.', 'Run the same command again to go on.') : error;
  }
}

/** Checks the agreement and our file, and compares that with those of the others. Nothing is written. */
async function checkPart(
  connection: Connection,
  { received, offered, cluster }: Offer & { readonly cluster: Cluster },
  flags: Flags,
  io: Io,
): Promise<Part> {
  const { network, pending, current } = offered;
  const { seats, owner } = network.object.spec;
  const [[offer, ...rivals], [seat, ...more]] = [pending, seats];
  if (rivals.length > 0 && pending.every(({ agreement }) => agreement.number === 1))
    throw usageError(
      'These files have different agreements. An invitation without --partners is for one other owner.',
      'Pass one of them. Or invite again with --partners; each owner that has accepted first deletes its Network, or runs murmur down.',
    );
  const agreement = offer?.agreement ?? current;
  if (
    agreement === undefined ||
    agreement.models.length === 0 ||
    seat === undefined ||
    rivals.length + more.length > 0
  ) {
    throw usageError(
      'This command is for one agreement with a Model, in which you have one seat.',
      'Use `murmur network sign` and `join`, and then `murmur own-data` for each Model and validator.',
    );
  }
  const model = chosenModel(agreement, flags.name);
  const invitation = noteOf(network, 'invitation');
  if (invitation !== undefined && agreement.number === 1 && offer?.missing.includes(owner))
    checkAgainst(invitation, agreement, received.profiles);
  await checkedCosts({ models: [model] }, async () => 'not asked');
  const source = await codeFor(model, flags.file, io);
  const own = ownFileOf(flags, await earlierReading(connection, network, model, seat.node));
  // The profiles are about the columns of the file's own agreement, which a later experiment can have changed.
  const namesIn = (one: AgreedModel | undefined) => JSON.stringify(schemaOf(one)?.columns?.map(({ name }) => name));
  const isProfiled = namesIn(model) === namesIn(received.agreements[0]?.agreement.models[0]);
  const others = isProfiled ? received.profiles.filter((one) => one.owner !== owner) : [];
  if (source === undefined) await compareOwnFile(model, own, others, io);
  await confirmSending(cluster, { ...flags, namespace: connection.namespace }, io);
  return { network: network.name, node: seat.node, model, own, source };
}

function chosenModel({ models }: Agreement, name: string | undefined): AgreedModel {
  const [model, ...others] = models.filter((one) => one.name === (name ?? one.name));
  if (model !== undefined && others.length === 0) return model;
  const names = models.map((one) => one.name).join(', ');
  throw usageError(`The agreement has the Models ${names}.`, 'Choose one of them with --name.');
}

/** How the Model's last file was read, or else what `invite` or `accept` was told. */
async function earlierReading(
  { client, namespace }: Connection,
  network: JointNetwork,
  { name }: AgreedModel,
  node: string,
): Promise<OwnReading | undefined> {
  const isJoined = resolveAgreements(network.record).current !== undefined;
  const model = isJoined ? await client.find(listedKinds.models, { namespace, name }) : undefined;
  return storedFileOf(model?.spec.data, node) ?? noteOf(network, 'reading');
}

async function signAndJoin(
  connection: Connection,
  { received, offered }: Offer,
  flags: Flags & { readonly network: string },
  io: Io,
): Promise<void> {
  const { agreements: given, profiles, out, isOurs } = received;
  const { network, pending } = offered;
  const { owner } = network.object.spec;
  const [offer] = pending;
  const others = offer?.missing.filter((name) => name !== owner) ?? [];
  const lacking = `${out} lacks the signature of ${others.join(', ')}`;
  // A new owner is not connected before the others have put its successor in force.
  if (others.length > 0 && offer?.agreement.number !== 1)
    throw failed(`${lacking}.`, 'Send it there, and run this with the file that comes back.');
  // An earlier run may have ended before it wrote our signature.
  if (given.some(({ agreement, signatures }) => agreement.owners.some(({ authority }) => !(authority in signatures)))) {
    const progress = await signGiven(connection, offered, { ...flags, out, profiles }, io);
    if (isOurs && others.length > 0) {
      const to = offer?.agreement.owners.map((one) => one.owner).filter((name) => name !== owner) ?? [];
      await recordMailed(connection, network.name, { file: progress.file, contains: agreementContent(profiles), to });
      io.note(
        `${progressText(progress)}\nWrote ${out}. Send it to them now. Each runs: murmur network train ${quoted(out)} FILE`,
      );
    } else if (offer?.missing.includes(owner)) {
      io.note(
        `${progressText(progress)}\nThe others get your signature over the network. Only an owner on release 0.5.0 or earlier needs ${out} back.`,
      );
    }
  }
  const isWaiting = offer !== undefined && others.length > 0;
  if (isWaiting) {
    await collectSignatures(connection, network.name, lacking);
    await awaitSignatures(connection, network.name, offer.agreement, io);
  }
  const signed = await withRecord(connection, given, flags);
  // Now the file gets all signatures, as `verify` needs them.
  if (isWaiting) await signGiven(connection, signed, { ...flags, out, profiles }, io);
  await joinGiven(connection, signed, flags, io);
}

async function giveFile(
  connection: Connection,
  { node, own, yes }: Part & { readonly yes: boolean | undefined },
  before: Model,
  report: Report,
  io: Io,
): Promise<Model> {
  const { client, namespace } = connection;
  const { name } = before.metadata;
  if (before.spec.data?.ownFiles === undefined) await setLocalFields(connection, before);
  const reading = { mapping: {}, ...own.reading };
  await giveOwnData(
    { connection, model: name, node, file: own.file, reading, yes, onProgress: byteProgress(report, io) },
    { ...io, note: report.note },
  );
  return client.get(listedKinds.models, { namespace, name });
}
