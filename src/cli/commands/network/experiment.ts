/** A further experiment of a study: a successor with another Model, trained on the files that are there. It can be repeated. See docs/adr/0140. */
import type { Model } from '../../../api/index.ts';
import { type Connection, withConnection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';
import { failed } from '../../../client/errors.ts';
import { defined } from '../../../lib/base/index.ts';
import { keyOf } from '../../../lib/kube/index.ts';
import {
  type AgreedModel,
  type Agreement,
  type PendingAgreement,
  resolveAgreements,
} from '../../../network/joint/index.ts';
import { readOwners } from '../../common-rounds/owners.ts';
import type { Io } from '../../io.ts';
import { type ApprovalFlags, approve, choosePending } from '../../network/approval.ts';
import { type JointNetwork, readNetwork, waitFor } from '../../network/joint-network.ts';
import { setLocalFields } from '../../network/study/local-fields.ts';
import { type ExperimentWishes, newestModel, uidAfter } from '../../network/study/next-model.ts';
import { originsOf, planExperiment } from '../../network/study/plan-experiment.ts';
import { printResult } from '../../network/study/print-result.ts';
import { awaitModel, awaitSignatures } from '../../network/study/waiting.ts';
import { nextAgreement, submit } from '../../network/successor.ts';
import { findCluster, startCluster } from '../../train/cluster.ts';
import { firstLocalFields } from '../../train/code/agreed.ts';
import { followCode } from '../../train/code/follow.ts';
import { printCodeResult } from '../../train/code/print-result.ts';
import { codeEndingOf, hasStopped } from '../../train/ending.ts';
import { followTraining } from '../../train/follow.ts';
import { heldBackError } from '../../train/gate.ts';
import { runStep } from '../../train/steps.ts';
import type { TrainCodeFlags } from '../train-code.ts';

type Flags = ApprovalFlags & ExperimentWishes & Pick<TrainCodeFlags, 'givenTimeout'>;

export async function networkExperiment(flags: Flags, io: Io): Promise<void> {
  const cluster = await findCluster(flags, io);
  if (cluster.isNew) throw failed('There is no cluster.', 'Set --kubeconfig to that of your study.');
  try {
    await startCluster(cluster, io);
    await withConnection(cluster.flags, io, async (connection) => {
      const network = await readNetwork(connection, flags.network);
      const agreement = await agreeOnExperiment(connection, network, flags, io);
      await awaitSignatures(connection, network.name, agreement, io);
      const agreed = newestModel(agreement);
      if (agreed === undefined) throw failed(`Agreement ${agreement.number} has no Model.`, 'Propose one.');
      const created = await awaitModel(connection, network.name, agreed, flags.timeout, io);
      const model = hasInput(created)
        ? created
        : await withEarlierInput(connection, created, originsOf(agreement, flags), io);
      const owners = () => readOwners(connection, model, io.signal);
      if (model.spec.code !== undefined) {
        const trained = await followCode(connection, model, { timeout: flags.givenTimeout, isNew: false }, io);
        const source = { folder: io.folder, entry: 'CODE' };
        return printCodeResult(
          { settings: flags, source, cluster, earlier: undefined, owners: await owners() },
          trained,
          io,
        );
      }
      const trained = await followTraining(connection, model, flags, io);
      const best = created.status?.bestVersion?.cid;
      const isNew = network.object.status?.agreement?.number !== agreement.number;
      if (isNew && best !== undefined && best === trained.model.status?.bestVersion?.cid)
        io.note(
          '! The new settings have given no better version, so the result is the earlier one. To try them from the start: murmur network experiment --fresh',
        );
      printResult({ ...trained, owners: await owners() }, connection, { ...flags, file: 'FILE' }, io);
      const command = (words: string): string => `murmur ${words} ${connection.where}`;
      if (trained.ending === 'heldBack')
        throw heldBackError(trained.model, command(`own-data ${agreed.name} NEW_FILE`), command);
    });
  } catch (error) {
    throw io.signal.aborted ? failed('Interrupted.', 'Run the same command again to go on.') : error;
  }
}

const hasInput = ({ spec }: Model): boolean => (spec.data?.ownFiles ?? spec.code?.runtime) !== undefined;

/** @returns the agreement of the experiment, which we have signed */
async function agreeOnExperiment(
  connection: Connection,
  network: JointNetwork,
  flags: Flags,
  io: Io,
): Promise<Agreement> {
  const { current, pending, chain } = resolveAgreements(network.record);
  if (current === undefined)
    throw failed(`Network ${network.name} has no agreement in force.`, 'First run murmur network train.');
  const previous = chain.at(-2)?.agreement;
  const plan = planExperiment(
    { current, previous, pending, isUnfinished: await isUnfinished(connection, current) },
    flags,
  );
  if (plan.kind === 'follow') return current;
  if (plan.kind !== 'propose') {
    const proposed = plan.kind === 'sign' ? plan.pending : await awaitProposal(connection, network.name, io);
    return sign(connection, network.name, proposed, flags, io);
  }
  const { manifest } = plan;
  const proposal = nextAgreement(network, { models: [manifest] }, () => uidAfter(current, manifest.metadata.name));
  await submit(connection, network, proposal, flags, io);
  io.note('The other owners get the proposal over the network. Each runs: murmur network experiment');
  return proposal.agreement;
}

async function isUnfinished({ client, namespace }: Connection, current: Agreement): Promise<boolean> {
  const agreed = newestModel(current);
  if (agreed === undefined) return false;
  const model = await client.find(listedKinds.models, { namespace, name: agreed.name });
  if (model === undefined || !hasInput(model)) return true;
  return model.spec.code === undefined ? !hasStopped(model) : codeEndingOf(model) === undefined;
}

function awaitProposal(connection: Connection, name: string, io: Io): Promise<PendingAgreement> {
  return runStep(
    'proposal',
    io,
    ({ say }) => {
      say('waiting until another owner runs murmur network experiment with --set or --fresh');
      const result = ({ record }: JointNetwork) => {
        const { pending } = resolveAgreements(record);
        // An owner signs no lower number after a higher one, so only the highest can still be completed.
        const newest = pending.filter(({ agreement }) => agreement.number === pending.at(-1)?.agreement.number);
        return newest.length === 0 ? undefined : choosePending(newest, undefined, 'one of you proposes it again');
      };
      return waitFor(connection, name, { what: 'got a proposal', timeout: Number.POSITIVE_INFINITY, result }, io);
    },
    ({ agreement, signedBy }) => `agreement ${agreement.number}, signed by ${signedBy.join(', ') || 'nobody'}`,
  );
}

async function sign(
  connection: Connection,
  name: string,
  pending: PendingAgreement,
  flags: Flags,
  io: Io,
): Promise<Agreement> {
  const network = await readNetwork(connection, name);
  await approve({ connection, network, list: network.record, pending, flags }, io);
  return pending.agreement;
}

/** Gives a further Model the file or the code of the first of its origins that has some. The validator has them already. */
async function withEarlierInput(
  connection: Connection,
  model: Model,
  origins: readonly AgreedModel[],
  io: Io,
): Promise<Model> {
  const { client, namespace, where } = connection;
  const { name } = model.metadata;
  const { items } = await client.list(listedKinds.models, { namespace });
  const isCode = model.spec.code !== undefined;
  const earlier = origins
    .flatMap((agreed) => items.find((one) => one.metadata.name === agreed.name) ?? [])
    .find((one) => hasInput(one) && (one.spec.code !== undefined) === isCode);
  // Validators with spec.data, and Models with shared data, need no file.
  if (earlier === undefined && !isCode) return model;
  if (earlier === undefined)
    throw failed(`No Model of the agreement has your code.`, `Give it: murmur train CODE --name ${name} ${where}`);
  if (!isCode) await setLocalFields(connection, model);
  const spec = isCode
    ? {
        ...firstLocalFields(model, earlier.spec.shards.replicas),
        code: defined({ ...earlier.spec.code, ...model.spec.code }),
      }
    : { data: { ownFiles: earlier.spec.data?.ownFiles } };
  io.note(`Model ${name} gets your ${isCode ? 'code' : 'file'} of Model ${earlier.metadata.name}.`);
  return client.patch(listedKinds.models, keyOf(model), { spec }, { fieldManager: 'murmur' });
}
