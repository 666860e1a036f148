import { totalmem } from 'node:os';
import { basename } from 'node:path';
import { DEFAULT_NETWORK, type Model, specOf } from '../../api/index.ts';
import { type Connection, withConnection } from '../../client/cluster/connection.ts';
import { listFleets, listNetworks } from '../../client/cluster/list.ts';
import { failed } from '../../client/errors.ts';
import { plural } from '../../client/numbers.ts';
import { given, quoted } from '../../client/repeated-flags.ts';
import { servedEvaluation, servedInputs } from '../../client/train/ask-validators.ts';
import { changeData, createModel, type WrittenModel } from '../../client/train/write-model.ts';
import { readChatTemplate } from '../data/chat-template.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { yamlText } from '../render/yaml.ts';
import { hasOutdatedResume, rollbackToEnd } from '../train/after-rollback.ts';
import { type ClassWeightFlags, checkSameClassWeights } from '../train/class-weights.ts';
import { type Cluster, confirmSending, findCluster, findModel, startCluster } from '../train/cluster.ts';
import { checkAuditedEpochs, continuation, learningChanges, specToContinue } from '../train/earlier-model.ts';
import { chooseFleet, type FleetOptions } from '../train/fleet.ts';
import { KEEPS_GATE } from '../train/gate.ts';
import { withTestFile } from '../train/held-out.ts';
import type { InspectFlags } from '../train/inspect.ts';
import type { LoraFlags } from '../train/lora-flags.ts';
import { newModel } from '../train/new-model.ts';
import { checkArguments, type Prepared, prepare } from '../train/prepare.ts';
import { printResult } from '../train/print-result.ts';
import { fleetOfDryRun } from '../train/printed-network.ts';
import { readyToTrain } from '../train/resting-model.ts';
import { awaitTraining, sendData } from '../train/send.ts';
import { withCells } from '../train/show-cells.ts';
import { detail } from '../train/steps.ts';
import { applyManifest } from '../up/manifest.ts';

/** Flags of `murmur train`. */
export interface TrainFlags extends InspectFlags, LoraFlags, ClassWeightFlags, ClusterFlags, OutputFlags {
  readonly name?: string;
  readonly network?: string;
  readonly testRows?: number;
  readonly workers?: boolean;
  /** False with --no-gate. */
  readonly gate?: boolean;
  readonly embedded?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  /** How long to wait without progress, in milliseconds. */
  readonly timeout: number;
}

interface Settings extends TrainFlags {
  readonly name: string;
  readonly endpoint: string | undefined;
  readonly localAdapter?: { readonly folder: string | undefined; readonly packed: Prepared['packed'] };
  /** What is read and sent: `file`, or a folder with it and the test file. */
  readonly path: string;
}

interface Run extends Prepared {
  readonly settings: Settings;
  readonly cluster: Cluster;
  /** The Model that has the name already. */
  readonly earlier: Model | undefined;
}

/** Trains a Model on a file. Nothing is created before the file has been checked. */
export async function train(flags: TrainFlags, io: Io): Promise<void> {
  try {
    const name = await checkArguments(flags, io);
    const adapter =
      flags.adapter === undefined
        ? undefined
        : await (await import('../train/adapter.ts')).openAdapter(flags.adapter, flags, io);
    const settings = {
      ...flags,
      ...adapter?.flags,
      ...(flags.chatTemplate !== undefined && { chatTemplate: await readChatTemplate(flags.chatTemplate, io) }),
      ...(adapter?.packed && { localAdapter: { folder: flags.adapter, packed: adapter.packed } }),
      name,
      endpoint: io.env.HF_ENDPOINT || undefined,
    };
    const act = flags.dryRun === true ? printModel : trainModel;
    await withTestFile(flags, io.folder, (path) => act({ ...settings, path }, io));
  } catch (error) {
    throw io.signal.aborted ? failed('Interrupted.', 'Run the same command again to go on.') : error;
  }
}

async function printModel(settings: Settings, io: Io): Promise<void> {
  const prepared = await prepare({ ...settings, file: settings.path }, undefined, io);
  const { found, packed, isPretrained } = prepared;
  if (isPretrained)
    await (await import('../train/needs.ts')).showNeeds(newModel(found, packed.source, settings).spec, io);
  const choice = await fleetOfDryRun(
    settings,
    async () => ({
      bytes: packed.bytes,
      isPretrained,
      needs: await needsOfBase(prepared, settings, io),
      machineBytes: totalmem(),
    }),
    io,
  );
  const model = newModel(found, packed.source, {
    ...settings,
    ...(choice && { network: choice.network, validators: choice.validators }),
  });
  const send = [
    'murmur train',
    quoted(settings.testFile === undefined ? packed.source.file : basename(settings.file)),
    ...given('--test-file', settings.testFile && basename(settings.testFile)),
    ...given('--adapter', settings.localAdapter?.folder),
    '--name',
    settings.name,
    ...given('-n', settings.namespace),
  ].join(' ');
  const network = choice?.network ?? settings.network ?? DEFAULT_NETWORK;
  const comment = [
    `# Once this is applied, send its data: ${send.replaceAll(/\s/g, ' ')}\n`,
    `# The validators of network ${network} train it. For others, print it with --network.\n`,
  ].join('');
  io.out.write(settings.output === 'json' ? `${JSON.stringify(model, null, 2)}\n` : comment + yamlText(model));
}

async function trainModel(settings: Settings, io: Io): Promise<void> {
  const seconds = { reading: 0, cluster: 0, upload: 0, training: 0 };
  const timed = <T>(phase: keyof typeof seconds, work: Promise<T>): Promise<T> => {
    const start = io.now();
    return work.finally(() => {
      seconds[phase] = (io.now() - start) / 1000;
    });
  };
  const cluster = await findCluster(settings, io);
  const earlier = cluster.isNew ? undefined : await timed('cluster', findModel(cluster, settings.name, io));
  const continued = earlier && specToContinue(earlier, settings);
  const prepared = await timed('reading', prepare({ ...settings, file: settings.path }, continued, io));
  if (cluster.isNew) {
    // Flags that give an invalid Model must not leave a cluster behind.
    newModel(prepared.found, prepared.packed.source, settings);
    await timed('cluster', startCluster(cluster, io));
  }
  const run = { ...prepared, settings, cluster, earlier };
  // Ctrl-C does not abort this connection, so that a write is finished and can be undone.
  await withConnection(cluster.flags, { ...io, signal: new AbortController().signal }, async (connection) => {
    const written = await writeModel(connection, run, io);
    if (settings.localAdapter) await sendData(connection, written, settings.localAdapter.packed, io);
    await timed('upload', sendData(connection, written, run.packed, io));
    if (settings.workers)
      detail(
        'workers',
        `invite one with: murmur worker invite ${settings.name} --out laptop.json ${connection.where}`,
        io,
      );
    const following = { timeout: settings.timeout, rollback: rollbackToEnd(earlier, written.model) };
    const trained = await timed('training', awaitTraining(connection, written, following, io)).catch(
      async (error: unknown) => {
        throw await withCells(error, written.model, settings.path, io);
      },
    );
    const evaluation = trained.evaluation ?? (await servedEvaluation(connection, trained.model, io));
    printResult(run, { ...trained, evaluation, seconds }, io);
  });
}

/** What a base that the user has chosen needs of validators. */
async function needsOfBase({ found, packed }: Prepared, settings: Settings, io: Io): Promise<FleetOptions['needs']> {
  if (settings.base === undefined) return undefined;
  return (await import('../train/needs.ts')).needsOf(newModel(found, packed.source, settings).spec, io);
}

/** Asks, creates a fleet if it is needed, and creates or changes the Model. */
async function writeModel(connection: Connection, run: Run, io: Io): Promise<WrittenModel> {
  const { client, namespace } = connection;
  const { settings, cluster, earlier, found, packed, isPretrained } = run;
  const listed = {
    ...(await listFleets(client, namespace, io.signal)),
    networks: await listNetworks(client, namespace, io.signal),
  };
  const needs = cluster.isOwn && earlier === undefined ? await needsOfBase(run, settings, io) : undefined;
  const { network, validators, fleet } = chooseFleet(listed, {
    network: earlier?.spec.network ?? settings.network,
    replicas: earlier?.spec.shards.replicas,
    bytes: packed.bytes,
    isOwnCluster: cluster.isOwn,
    isPretrained,
    needs,
    machineBytes: totalmem(),
    where: connection.where,
  });
  if (earlier !== undefined) checkSameClassWeights(earlier, settings, found);
  if (earlier !== undefined) checkAuditedEpochs(earlier, packed.source.cid, settings);
  if (earlier !== undefined) await readyToTrain(connection, earlier, io);
  const how = earlier && continuation(earlier, found, await servedInputs(connection, earlier, io));
  detail('model', `${settings.name} ${how ?? 'is new'}`, io);
  detail('fleet', `${plural(validators, fleet ? 'new validator' : 'validator')} in network ${network}`, io);
  await confirmSending(cluster, { ...settings, namespace }, io);
  io.signal.throwIfAborted();
  if (fleet !== undefined) await applyManifest(client, [fleet], namespace);
  if (earlier !== undefined) return changeModel(connection, earlier, run, io);
  return createModel(client, newModel(found, packed.source, { ...settings, namespace, network, validators }));
}

function changeModel(
  { client }: Connection,
  earlier: Model,
  { settings, found, packed }: Run,
  io: Io,
): Promise<WrittenModel> {
  const learning = learningChanges(earlier, settings);
  // Without new data, this change alone would start another run.
  const clearsResume = earlier.spec.data?.source.upload?.cid !== packed.source.cid && hasOutdatedResume(earlier);
  if (clearsResume)
    detail('note', 'learning.resumeFrom is removed, so that training goes on from the best version.', io);
  if (settings.gate === false && specOf(earlier).serving?.gate !== undefined) detail('note', KEEPS_GATE, io);
  const data = { ...found.data, source: { upload: packed.source } };
  return changeData(client, earlier, data, clearsResume ? { ...learning, resumeFrom: null } : learning);
}
