/** The waits of a study. Those for other owners have no time limit, since they wait for people. */
import { agreedUidOf, type Model } from '../../../api/index.ts';
import type { Connection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';
import { failed } from '../../../client/errors.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import {
  type AgreedModel,
  type Agreement,
  agreementDigest,
  printable,
  resolveAgreements,
  signedModelOf,
} from '../../../network/joint/index.ts';
import type { Io } from '../../io.ts';
import { runStep } from '../../train/steps.ts';
import { entryOf } from '../approval.ts';
import { changeSpec, type JointNetwork, readNetwork, waitFor } from '../joint-network.ts';

const FOR_PEOPLE = { what: 'heard from the other owners', timeout: Number.POSITIVE_INFINITY } as const;

/** Lets our seats fetch the signatures that a first agreement lacks. @throws CommandError if the cluster cannot do that */
export async function collectSignatures(connection: Connection, name: string, lacking: string): Promise<void> {
  await changeSpec(connection, name, () => ({ collectSignatures: true }));
  if ((await readNetwork(connection, name)).object.spec.collectSignatures === true) return;
  throw failed(
    `${lacking}, and the operator of this cluster is too old to collect signatures.`,
    'Send your file to them, and run this with all files that come back. Or upgrade the operator.',
  );
}

/** Waits until an agreement that we have signed is in force here. @throws CommandError if another one takes its place */
export function awaitSignatures(connection: Connection, name: string, agreement: Agreement, io: Io): Promise<unknown> {
  const digest = agreementDigest(agreement);
  const command = agreement.number === 1 ? 'train' : 'experiment';
  return runStep(
    'signatures',
    io,
    ({ say }) => {
      const result = ({ object: { status }, record }: JointNetwork) => {
        const { pending, chain } = resolveAgreements(record);
        if ((status?.agreement?.number ?? 0) >= agreement.number && entryOf(chain, digest)) return true;
        const missing = pending.find((one) => one.digest === digest)?.missing;
        if (missing === undefined && entryOf(chain, digest) === undefined)
          throw failed(
            `Another agreement has taken the place of number ${agreement.number}.`,
            `See murmur network status ${name} ${connection.where}`,
          );
        // The problem of an owner that we dial comes first: those that only dial out depend on it.
        const silent = status?.owners
          ?.filter(({ problem }) => problem !== undefined)
          .sort((a, b) => (b.exposed ?? 0) - (a.exposed ?? 0))[0];
        const why = silent?.exposed ? ` ${silent.name}: ${silent.problem}` : '';
        if (missing !== undefined)
          say(printable(`waiting until these run murmur network ${command}: ${missing.join(', ')}.${why}`));
        return undefined;
      };
      return waitFor(connection, name, { ...FOR_PEOPLE, result }, io);
    },
    () => 'all owners have signed',
  );
}

/** Alone, our validator would overfit its rows and spend its privacy budget, and nothing could be certified. */
export function awaitOwners(connection: Connection, name: string, io: Io): Promise<unknown> {
  return runStep(
    'owners',
    io,
    ({ say }) => {
      const result = ({ object: { spec, status } }: JointNetwork) => {
        const absent = status?.owners?.find((one) => one.name !== spec.owner && one.connected === 0 && !one.indirect);
        if (absent === undefined) return status?.owners;
        say(printable(`waiting until ${absent.name} runs murmur network train. ${absent.problem ?? ''}`.trim()));
        return undefined;
      };
      return waitFor(connection, name, { ...FOR_PEOPLE, result }, io);
    },
    () => 'connected',
  );
}

/** Waits until the operator has given the Model of an agreement its spec. @param timeout milliseconds */
export function awaitModel(
  connection: Connection,
  name: string,
  model: AgreedModel,
  timeout: number,
  io: Io,
): Promise<Model> {
  const { client, namespace } = connection;
  const result = async () => {
    const found = await client.find(listedKinds.models, { namespace, name: model.name });
    if (found === undefined || agreedUidOf(found) !== model.uid) return undefined;
    const wanted = signedModelOf({ spec: model.spec, quorum: found.spec.versions.quorum }, found.spec).spec;
    return deepEqual(JSON.parse(JSON.stringify(wanted)), found.spec) ? found : undefined;
  };
  return waitFor(connection, name, { what: 'created the Model', timeout, result }, io);
}
