/** The last step of two owners. Each part is skipped if it is done, so the command can be repeated. See docs/adr/0066. */
import { agreedUidOf, heldOutWarnings, type Model, parseMetrics } from '../../../api/index.ts';
import { type Connection, withConnection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { quoted } from '../../../client/repeated-flags.ts';
import { giveOwnData } from '../../../client/upload/own-data.ts';
import { type AgreedModel, printable } from '../../../network/joint/index.ts';
import { type Owners, readOwners } from '../../common-rounds/owners.ts';
import { commonResultLines, commonRoundsWarnings } from '../../common-rounds/result.ts';
import type { Io } from '../../io.ts';
import { type ApprovalFlags, checkedCosts, progressText } from '../../network/approval.ts';
import { readAgreements } from '../../network/files.ts';
import { joinGiven, signGiven, withRecord } from '../../network/given-agreements.ts';
import { checkAnswer } from '../../network/invited-model.ts';
import { type JointNetwork, waitFor } from '../../network/joint-network.ts';
import { codeFor, type OwnCodeFlags } from '../../network/own-code.ts';
import { checkOwnFile, type OwnFileFlags, readingOf } from '../../network/own-table.ts';
import { printJson } from '../../render/json.ts';
import { metricsText } from '../../render/metrics.ts';
import { type Cluster, confirmSending, findCluster, startCluster } from '../../train/cluster.ts';
import type { CodeSource } from '../../train/code/source.ts';
import { followTraining, type Trained } from '../../train/follow.ts';
import { heldBackError, noGateNote, pinnedWarning } from '../../train/gate.ts';
import { droppedFields, refusedFields } from '../../train/older-cluster.ts';
import { refusalWarnings } from '../../train/refusals.ts';
import { resultText } from '../../train/result.ts';
import { byteProgress, runStep } from '../../train/steps.ts';
import { commandsText } from '../../up/next-commands.ts';
import type { Report } from '../../up/show-steps.ts';
import { heldBackJson } from '../../versions/figures.ts';
import { type TrainCodeFlags, trainCode } from '../train-code.ts';

type Flags = ApprovalFlags & OwnFileFlags & OwnCodeFlags & Pick<TrainCodeFlags, 'givenTimeout'>;

/** Our part in an agreement. */
interface Part {
  readonly network: string;
  readonly node: string;
  readonly model: AgreedModel;
  /** Our code, if the model is trained by code. */
  readonly source: CodeSource | undefined;
}

/** Signs and joins an agreement, gives our validator the file, and follows the training. */
export async function networkTrain(agreement: string, flags: Flags, io: Io): Promise<void> {
  const cluster = await findCluster(flags, io);
  if (cluster.isNew)
    throw usageError('There is no cluster.', 'Set --kubeconfig to that in which you ran `invite` or `accept`.');
  try {
    await startCluster(cluster, io);
    // Ctrl-C does not abort this connection, so that an unfinished upload can be undone.
    await withConnection(cluster.flags, { ...io, signal: new AbortController().signal }, async (connection) => {
      const part = await signAndJoin(connection, { agreement, cluster }, flags, io);
      // Alone, our validator would overfit its rows and spend its privacy budget, and nothing could be certified.
      await runStep(
        'owners',
        io,
        (report) => awaitOthers(connection, part, report, io),
        () => 'connected',
      );
      if (part.source !== undefined) {
        await awaitModel(connection, part, flags, io);
        // It has asked about the cluster already.
        return trainCode(part.source, { ...flags, name: part.model.name, network: part.network, yes: true }, io);
      }
      const model = await runStep(
        'data',
        io,
        (report) => giveFile(connection, part, flags, report, io),
        () => `${flags.file} is with your validator ${part.node}`,
      );
      const trained = await followTraining(connection, model, { timeout: flags.timeout }, io);
      const command = (words: string): string => `murmur ${words} ${connection.where}`;
      printResult({ ...trained, owners: await readOwners(connection, model, io.signal) }, connection, flags, io);
      if (trained.ending === 'heldBack')
        throw heldBackError(trained.model, command(`network train ${quoted(agreement)} NEW_FILE`), command);
    });
  } catch (error) {
    throw io.signal.aborted ? failed('Interrupted.', 'Run the same command again to go on.') : error;
  }
}

async function signAndJoin(
  connection: Connection,
  { agreement: file, cluster }: { readonly agreement: string; readonly cluster: Cluster },
  flags: Flags,
  io: Io,
): Promise<Part> {
  const given = await readAgreements([file], io);
  const { network, pending, current } = await withRecord(connection, given, flags);
  const { seats, owner } = network.object.spec;
  const { models = [] } = pending[0]?.agreement ?? current ?? {};
  const [[model], [seat]] = [models, seats];
  if (model === undefined || seat === undefined || Math.max(models.length, seats.length, pending.length) > 1) {
    throw usageError(
      'This command is for one agreement with one Model, in which you have one seat.',
      'Use `murmur network sign` and `join`, and then `murmur own-data` for each Model and validator.',
    );
  }
  const awaited = pending[0]?.missing.filter((name) => name !== owner).join(', ');
  if (awaited)
    throw failed(
      `${file} lacks the signature of ${awaited}.`,
      'Send it there, and run this with the file that comes back.',
    );
  for (const { agreement } of pending) checkAnswer(network, agreement);
  await checkedCosts({ models }, async () => 'not asked');
  const source = await codeFor(model, flags.file, io);
  if (source === undefined) await checkOwnFile(model, flags, io);
  await confirmSending(cluster, { ...flags, namespace: connection.namespace }, io);
  // An earlier run may have ended before it wrote our signature.
  if (given.some(({ agreement, signatures }) => agreement.owners.some(({ authority }) => !(authority in signatures)))) {
    const progress = await signGiven(connection, given, { ...flags, out: file }, io);
    io.note(`${progressText(progress)}\nWrote yours to ${file}. Send it back to the other owner now.`);
  }
  await joinGiven(connection, given, flags, io);
  return { network: network.name, node: seat.node, model, source };
}

/** Has no time limit, since it waits for a person. */
async function awaitOthers(connection: Connection, { network }: Part, { say }: Report, io: Io): Promise<void> {
  const result = ({ object: { spec, status } }: JointNetwork) => {
    const absent = status?.owners?.find(
      ({ name, connected, indirect }) => name !== spec.owner && connected === 0 && !indirect,
    );
    if (absent === undefined) return status?.owners;
    say(printable(`waiting until ${absent.name} runs murmur network train. ${absent.problem ?? ''}`.trim()));
    return undefined;
  };
  await waitFor(connection, network, { what: 'connected', timeout: Number.POSITIVE_INFINITY, result }, io);
}

function awaitModel(connection: Connection, { network, model }: Part, { timeout }: Flags, io: Io): Promise<Model> {
  const { client, namespace } = connection;
  const result = async () => {
    const found = await client.find(listedKinds.models, { namespace, name: model.name });
    return found !== undefined && agreedUidOf(found) === model.uid ? found : undefined;
  };
  return waitFor(connection, network, { what: 'created the Model', timeout, result }, io);
}

async function giveFile(connection: Connection, part: Part, flags: Flags, report: Report, io: Io): Promise<Model> {
  const { client, namespace } = connection;
  const { node, model } = part;
  const key = { namespace, name: model.name };
  const before = await awaitModel(connection, part, flags, io);
  if (before.spec.data?.ownFiles === undefined) await setLocalFields(connection, before, report);
  const onProgress = byteProgress(report, io);
  await giveOwnData(
    { connection, model: model.name, node, file: flags.file, reading: readingOf(flags), onProgress },
    io,
  );
  return client.get(listedKinds.models, key);
}

/** Before its first file, the Model gets the settings that each owner chooses for itself. */
async function setLocalFields(
  { client, namespace }: Connection,
  { metadata, spec, status }: Model,
  { note }: Report,
): Promise<void> {
  const { items: nodes } = await client.list(listedKinds.nodes, { namespace });
  const wantsGate =
    status?.version === undefined && spec.serving?.gate === undefined && spec.serving?.version !== 'latest';
  const gated = wantsGate ? { serving: { gate: {} } } : {};
  const [refused] = refusedFields(gated, nodes, spec.network);
  // One validator cannot hold more copies.
  const patch = { spec: { shards: { replicas: 1 }, ...(refused === undefined && gated) } };
  const written = await client.patch(listedKinds.models, { namespace, name: metadata.name }, patch, {
    fieldManager: 'murmur',
  });
  const unknown = refused ?? droppedFields(gated, written.spec)[0];
  if (unknown !== undefined) note(noGateNote(unknown));
}

/** The figures are those of our own test rows, and go to no other owner. */
export function printResult(
  { model, ending, evaluation, owners }: Trained & { readonly owners?: Owners | undefined },
  { where }: Pick<Connection, 'where'>,
  flags: Pick<Flags, 'file' | 'output'>,
  io: Io,
): void {
  const {
    metadata: { name, namespace },
    status,
  } = model;
  const isOfServed = ending === 'served' && status?.commonRounds === undefined;
  const { cid, age, metrics: measured } = (isOfServed ? status?.servedVersion : status?.bestVersion) ?? {};
  const metrics = parseMetrics(measured);
  const warnings = [
    ...(evaluation?.warnings ?? []).map(({ message }) => message),
    ...heldOutWarnings({ status }),
    ...refusalWarnings(model),
    ...commonRoundsWarnings(model, owners),
    ...(ending === 'pinned' ? [pinnedWarning(model, (words) => `murmur ${words} ${where}`)] : []),
  ];
  if (flags.output === 'json') {
    printJson(io.out, 'JointTrainingResult', {
      model: name,
      namespace,
      version: cid && { cid, age },
      commonRounds: status?.commonRounds,
      heldBack: heldBackJson(model),
      metrics,
      intervals: evaluation?.intervals,
      resampled: evaluation?.resampled,
      classes: evaluation?.classes,
      warnings,
    });
    return;
  }
  const lines = [
    `The owners have certified model ${name}.${measured === undefined ? '' : ` On your test rows: ${metricsText(metrics, model.status?.classes)}`}`,
    ...commonResultLines(model),
    ...(evaluation === undefined ? [] : resultText(name, evaluation)),
    ...warnings.map((one) => `! ${one}`),
    ...(ending === 'heldBack'
      ? []
      : commandsText([
          [`murmur predict ${name} --file ${quoted(flags.file)} ${where}`, 'use the model'],
          [`murmur pull ${name} ${where}`, 'download it'],
          [`murmur network status ${name} ${where}`, "each owner's results"],
        ])),
  ];
  io.out.write(`${lines.join('\n')}\n`);
}
