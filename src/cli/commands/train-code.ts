/** `murmur train` for a Python script or a Flower app. */
import { totalmem } from 'node:os';
import {
  DEFAULT_NETWORK,
  hasSecureSum,
  MAX_ROUND_VOTERS,
  type Model,
  type ModelCode,
  type Runtime,
  type StoringSpec,
  specOf,
  type ValidatorFleet,
} from '../../api/index.ts';
import { type Connection, withConnection } from '../../client/cluster/connection.ts';
import { type Listed, listedKinds, listFleets, listNetworks } from '../../client/cluster/list.ts';
import { failed, usageError } from '../../client/errors.ts';
import { isCheckout } from '../../client/folders.ts';
import { plural } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import { quoted } from '../../client/repeated-flags.ts';
import { changeSpec, createModel, type WrittenModel } from '../../client/train/write-model.ts';
import type { PackedUpload } from '../../client/upload/pack.ts';
import { keyOf } from '../../lib/kube/index.ts';
import { readOwners } from '../common-rounds/owners.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { yamlText } from '../render/yaml.ts';
import { type Cluster, confirmSending, findCluster, findModel, startCluster } from '../train/cluster.ts';
import { AGREED_NOTE, checkAgreedFlags, firstLocalFields, isAgreedCode } from '../train/code/agreed.ts';
import { commandOf, earlierArguments, earlierProcesses, earlierPython } from '../train/code/command.ts';
import { followCode } from '../train/code/follow.ts';
import { buildCommands, type CodeImage, imageOf, provideImage } from '../train/code/image.ts';
import {
  bestText,
  type CodeFlags,
  codeChanges,
  codeNameOf,
  codeToContinue,
  endsGate,
  keptFlags,
  newCodeModel,
  withEarlierFlags,
  withScoreAsBest,
} from '../train/code/new-model.ts';
import { withNodeNames } from '../train/code/node-config.ts';
import { type PreparedCode, prepareCode } from '../train/code/prepare.ts';
import { printCodeResult } from '../train/code/print-result.ts';
import { checkPrivacyFlag } from '../train/code/privacy.ts';
import { withRoot } from '../train/code/project-root.ts';
import { choosePython } from '../train/code/python.ts';
import { checkRoom, needsOfCode } from '../train/code/room.ts';
import {
  BUILT_RUNTIME,
  chooseRuntime,
  fleetsWithout,
  hasRuntimeOfUser,
  LOCAL_RUNTIME,
  namesOfFleet,
  networkForCode,
  validatorsIn,
} from '../train/code/runtime.ts';
import type { CodeSource } from '../train/code/source.ts';
import { checkTrialSize, trialOf } from '../train/code/trial.ts';
import { chooseFleet } from '../train/fleet.ts';
import { KEEPS_GATE } from '../train/gate.ts';
import { checkName } from '../train/new-model.ts';
import { fleetOfDryRun } from '../train/printed-network.ts';
import { readyToTrain } from '../train/resting-model.ts';
import { sendData, whileTraining } from '../train/send.ts';
import { detail } from '../train/steps.ts';
import { applyManifest } from '../up/manifest.ts';

export interface TrainCodeFlags extends CodeFlags, ClusterFlags, OutputFlags {
  readonly name?: string;
  readonly network?: string;
  readonly validators?: number;
  /** False with --no-gate. */
  readonly gate?: boolean;
  readonly embedded?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  /** How long to wait without a round, in milliseconds, if `--timeout` is given. */
  readonly givenTimeout: number | undefined;
}

interface Run extends PreparedCode {
  readonly settings: TrainCodeFlags & { readonly name: string };
  readonly source: CodeSource;
  readonly cluster: Cluster;
  /** The Model that has the name already. */
  readonly earlier: Model | undefined;
  readonly command: readonly string[];
  /** What the Model keeps although the command line does not have it, such as `--rounds 3`. */
  readonly kept: readonly string[];
}

function storingSpecOf(earlier: Model | undefined, { asynchronous }: CodeFlags): StoringSpec {
  const spec = earlier ? specOf(earlier) : { versions: {}, learning: { strategy: 'gossip' } };
  return asynchronous ? { ...spec, learning: { ...spec.learning, commonRounds: { asynchronous } } } : spec;
}

/** The size of a script's model is not known before it runs. A new fleet is that for a pretrained model, which holds BERT-base. */
const sizesOf = ({ packed, weights, earlier, settings }: Run) => ({
  bytes: packed.bytes,
  isPretrained: true,
  needs: weights === undefined ? undefined : needsOfCode(weights, storingSpecOf(earlier, settings)),
  machineBytes: totalmem(),
});

/** Trains a Model with the user's code. Nothing is created before the code has been checked. */
export async function trainCode(source: CodeSource, flags: TrainCodeFlags, io: Io): Promise<void> {
  try {
    const run = await prepareRun(source, flags, io);
    await (flags.dryRun === true ? printModel : trainModel)(run, io);
  } catch (error) {
    throw io.signal.aborted ? failed('Interrupted.', 'Run the same command again to go on.') : error;
  }
}

async function prepareRun(found: CodeSource, given: TrainCodeFlags, io: Io): Promise<Run> {
  checkName(given.name);
  const flags = withScoreAsBest(given);
  const cluster = await findCluster(flags, io);
  const settings = { ...flags, name: flags.name ?? codeNameOf(found), ...trialOf(flags.validators, cluster) };
  const isLocal = cluster.embedded !== undefined;
  const earlier = cluster.isNew || flags.dryRun ? undefined : await findModel(cluster, settings.name, io);
  const before = earlier && codeToContinue(earlier, settings.network);
  if (earlier !== undefined && isAgreedCode(earlier)) checkAgreedFlags(earlier, flags);
  checkPrivacyFlag(earlier, flags);
  const source = await withRoot(found, {
    given: flags.root,
    workingFolder: io.folder,
    before,
    note: (text) => detail('note', text, io),
  });
  if (flags.best !== undefined && given.best === undefined)
    detail('note', printable(`More ${given.loss} is better, so --loss counts as --best ${bestText(flags.best)}`), io);
  const needsPython = isLocal || flags.python !== undefined;
  const chosen = needsPython ? await choosePython(flags.python, earlierPython(before), io) : undefined;
  const rounds = { secureSum: earlier !== undefined && hasSecureSum(earlier.spec) };
  const prepared = await prepareCode(source, chosen?.python, { ...withEarlierFlags(before, flags), ...rounds }, io);
  const scriptArguments = flags.scriptArguments ?? earlierArguments(source, before);
  const localPython = isLocal ? chosen?.python : undefined;
  const command = commandOf(source, { localPython, scriptArguments, processes: flags.processes, before });
  const keptProcesses = flags.processes === undefined ? earlierProcesses(source, before) : 1;
  const keptArguments = flags.scriptArguments === undefined ? scriptArguments.map(quoted) : [];
  const kept = [
    ...(before === undefined ? [] : keptFlags(before, flags)),
    ...(keptProcesses > 1 ? [`--processes ${keptProcesses}`] : []),
    ...(chosen?.isKept ? [`--python ${quoted(chosen.python)}`] : []),
    ...(keptArguments.length === 0 ? [] : ['--', ...keptArguments]),
  ];
  return { ...prepared, settings, source, cluster, earlier, command, kept };
}

async function printModel(run: Run, io: Io): Promise<void> {
  const { settings, cluster, packed, command } = run;
  const isLocal = cluster.embedded !== undefined;
  const runtime = settings.runtime ?? (isLocal ? LOCAL_RUNTIME.name : undefined);
  if (runtime === undefined)
    throw usageError('A dry run does not ask the cluster for its runtimes.', 'Name the one to use with --runtime.');
  const choice = isLocal ? await fleetOfDryRun(settings, async () => sizesOf(run), io) : undefined;
  const network = choice?.network ?? settings.network ?? DEFAULT_NETWORK;
  const validators = settings.validators ?? choice?.validators;
  const model = newCodeModel({
    ...settings,
    nodeConfig: namedForDryRun(settings),
    network,
    validators,
    runtime,
    command,
    upload: packed.source,
  });
  const comment = [
    '# Once this is applied, send its code: run the same command without --dry-run.\n',
    `# The validators of network ${network} train it. For others, print it with --network.\n`,
  ].join('');
  io.out.write(settings.output === 'json' ? `${JSON.stringify(model, null, 2)}\n` : comment + yamlText(model));
}

/** A number names a validator only if its fleet is known. */
function namedForDryRun({ nodeConfig }: TrainCodeFlags): TrainCodeFlags['nodeConfig'] {
  const numbered = nodeConfig?.find(({ node = '' }) => /^\d+$/.test(node));
  if (numbered === undefined) return nodeConfig;
  throw usageError(
    `A dry run does not ask the cluster which validator has the number ${numbered.node}.`,
    'Give its name in --node-config.',
  );
}

async function trainModel(run: Run, io: Io): Promise<void> {
  const { settings, cluster, packed, command } = run;
  // Flags that give an invalid Model must not leave a cluster behind.
  const runtime = settings.runtime ?? LOCAL_RUNTIME.name;
  newCodeModel({ ...settings, privacy: undefined, runtime, command, upload: packed.source });
  if (cluster.isNew) await startCluster(cluster, io);
  // Ctrl-C does not abort this connection, so that a write is finished and can be undone.
  await withConnection(cluster.flags, { ...io, signal: new AbortController().signal }, async (connection) => {
    const written = await writeModel(connection, run, io);
    await sendData(connection, written, packed, io);
    const following = { timeout: settings.givenTimeout, isNew: written.isNew };
    const model = await whileTraining(connection, written, followCode(connection, written.model, following, io), io);
    printCodeResult({ ...run, owners: await readOwners(connection, model, io.signal) }, model, io);
  });
}

/** The runtime that murmur adds to the fleets of its own cluster, unless the user has chosen another one. */
function ownRuntimeOf({ cluster, settings, earlier }: Run, listed: Listed, image: CodeImage): Runtime | undefined {
  const wanted = settings.runtime ?? earlier?.spec.code?.runtime;
  if (cluster.embedded !== undefined)
    return wanted === undefined || wanted === LOCAL_RUNTIME.name ? LOCAL_RUNTIME : undefined;
  const isWanted = wanted === undefined ? !hasRuntimeOfUser(listed) : wanted === BUILT_RUNTIME;
  const canBuild = cluster.kind !== undefined && isCheckout();
  return isWanted && canBuild ? { name: BUILT_RUNTIME, image: image.name, allowCode: true } : undefined;
}

/** Asks, gives murmur's own cluster its fleet and runtime, and creates or changes the Model. */
async function writeModel(connection: Connection, run: Run, io: Io): Promise<WrittenModel> {
  const { client, namespace, where } = connection;
  const { settings, source, cluster, earlier, packed, weights, command, kept } = run;
  const isLocal = cluster.embedded !== undefined;
  const before = earlier?.spec.code;
  const listed: Listed = {
    ...(await listFleets(client, namespace, io.signal)),
    // Only an agreed Model may be trained in a joint network.
    networks: isAgreedCode(earlier) ? [] : await listNetworks(client, namespace, io.signal),
  };
  const image = await imageOf(source);
  const own = ownRuntimeOf(run, listed, image);
  const wanted = own?.name ?? settings.runtime ?? before?.runtime;
  const { network, validators, fleet } = chooseFleet(listed, {
    ...sizesOf(run),
    network: earlier?.spec.network ?? settings.network ?? networkForCode(listed, wanted),
    replicas: settings.validators ?? earlier?.spec.shards.replicas,
    isOwnCluster: own !== undefined,
    runtimes: own && [own],
    where,
  });
  checkTrialSize(settings.validators, { network, validators }, where);
  const names = fleet ? namesOfFleet(fleet.metadata.name, validators) : validatorsIn(listed, network);
  const nodeConfig = withNodeNames(settings.nodeConfig, names);
  const lacking = own ? fleetsWithout(listed, network, own) : [];
  const others = listed.fleets.filter((one) => !lacking.includes(one));
  const runtime = chooseRuntime({ ...listed, fleets: others }, network, wanted, { ...buildCommands(image), where });
  if (earlier === undefined) checkMembers(validators);
  if (weights !== undefined)
    checkRoom(listed, {
      network,
      weights,
      needs: needsOfCode(weights, storingSpecOf(earlier, settings), validators),
      where,
    });
  if (earlier !== undefined) await readyToTrain(connection, earlier, io);
  const built = runtime === BUILT_RUNTIME && own !== undefined ? image : undefined;
  const ofCode = { runtime, image: built?.name, command, upload: packed.source, nodeConfig };
  const options = { ...settings, namespace, network, validators, ...ofCode };
  detail('model', `${settings.name} ${before === undefined ? 'is new' : continuationText(before, packed)}`, io);
  if (isAgreedCode(earlier)) detail('note', AGREED_NOTE, io);
  if (kept.length > 0) detail('note', printable(`The Model keeps ${kept.join(' ')}`), io);
  const losesGate = earlier !== undefined && endsGate(earlier, settings.best);
  if (losesGate) detail('note', 'The Model loses its gate, which compares losses and would overrule --best.', io);
  else if (settings.gate === false && earlier && specOf(earlier).serving?.gate) detail('note', KEEPS_GATE, io);
  const size = plural(validators, fleet ? 'new validator' : 'validator');
  detail('fleet', `${size} in network ${network}, with the runtime ${runtime}`, io);
  if (isLocal) detail('warning', 'Nothing is isolated: the code runs as you, and can read all your files.', io);
  await confirmSending(cluster, { file: `The folder ${source.folder}`, namespace, yes: settings.yes }, io);
  io.signal.throwIfAborted();
  if (built !== undefined && cluster.kind !== undefined) await provideImage(built, cluster.kind, io);
  if (fleet !== undefined) await applyManifest(client, [fleet], namespace);
  for (const one of lacking) if (own !== undefined) await addRuntime(connection, one, own);
  const changes = { ...codeChanges(options, before), ...(losesGate && { serving: { gate: null } }) };
  if (earlier === undefined) return createModel(client, newCodeModel(options));
  return changeSpec(client, earlier, { ...changes, ...firstLocalFields(earlier, validators, settings.gate) });
}

/** @throws CommandError */
function checkMembers(validators: number): void {
  if (validators > MAX_ROUND_VOTERS)
    throw usageError(
      `Up to ${MAX_ROUND_VOTERS} validators can train code together, and the network has ${validators}.`,
      'Choose a smaller --network, or print the Model with --dry-run and give it a learning.validatorSelector.',
    );
}

function continuationText({ upload }: ModelCode, packed: PackedUpload): string {
  if (upload === undefined) return 'of the agreement gets your code';
  return upload.cid === packed.source.cid ? 'has this code already' : 'goes on with the changed code';
}

async function addRuntime({ client }: Connection, fleet: ValidatorFleet, runtime: Runtime): Promise<void> {
  const runtimes = [...(fleet.spec.template.spec.runtimes ?? []), runtime];
  const patch = { spec: { template: { spec: { runtimes } } } };
  await client.patch(listedKinds.fleets, keyOf(fleet), patch, { fieldManager: 'murmur-train' });
}
