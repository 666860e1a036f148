import { type Model, OwnReading, ownFileOf } from '../../api/index.ts';
import { chooseModel } from '../../client/cluster/choose.ts';
import { type Connection, withConnection } from '../../client/cluster/connection.ts';
import { type Listed, listFleets } from '../../client/cluster/list.ts';
import { failed, usageError } from '../../client/errors.ts';
import { bytes } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import { giveOwnData, specWithOwnData } from '../../client/upload/own-data.ts';
import { type MappingFlags, mappingOf, mappingWords } from '../data/mapping.ts';
import { dialectOf, type ReadingFlags } from '../data/read-file.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { confirmSending, findCluster } from '../train/cluster.ts';
import { byteProgress, runStep } from '../train/steps.ts';

/** Flags of `murmur own-data`. */
export interface OwnDataFlags extends ClusterFlags, MappingFlags, Pick<ReadingFlags, 'file' | 'label' | 'dialect'> {
  readonly model: string;
  readonly validator?: string;
  readonly yes?: boolean;
}

/** Sends a file to one validator, as its own data for one Model. */
export async function ownData(flags: OwnDataFlags, io: Io): Promise<void> {
  const { data: written, error } = OwnReading.safeParse({ label: flags.label, dialect: dialectOf(flags.dialect) });
  const [issue] = error?.issues ?? [];
  if (issue)
    throw usageError(`--${issue.path.join(' ')}: ${issue.message}.`, 'See kubectl explain model.spec.data.ownFiles');
  // Malformed flags are refused before a cluster is looked for.
  mappingOf(flags);
  const give = async (connection: Connection): Promise<void> => {
    const { client, namespace, where } = connection;
    const listed = await listFleets(client, namespace, io.signal);
    const model = chooseModel(listed, flags.model, connection);
    const node = chooseNode(listed, model, flags.validator);
    const mapping = mappingOf(flags, ownFileOf(model.spec.data, node)?.mapping);
    const reading = { ...written, mapping: mapping ?? {} };
    await confirmSending(await findCluster(flags, io), { ...flags, namespace }, io);
    await runStep(
      'upload',
      io,
      (report) =>
        giveOwnData(
          { ...flags, connection, node, reading, onProgress: byteProgress(report, io) },
          { ...io, note: report.note },
        ),
      ({ sentBytes }) => (sentBytes === 0 ? `${node} has these data already` : `${bytes(sentBytes)} sent to ${node}`),
    );
    if (mapping !== undefined) {
      io.out.write(`${printable(`The file is read with ${mappingWords(mapping).join(' ')}`)}\n`);
      io.out.write('predict, evaluate, pull and the HTTP API apply that too.\n');
    }
    io.out.write(`Keep ${flags.file}, since the cluster has no second copy. See how it fits: murmur status ${where}\n`);
  };
  await withConnection(flags, { ...io, signal: new AbortController().signal }, give).catch((failure: unknown) => {
    throw io.signal.aborted ? failed('Interrupted.', 'Run the same command again to go on.') : failure;
  });
}

function chooseNode({ nodes }: Listed, model: Model, wanted: string | undefined): string {
  const { network } = specWithOwnData(model);
  const names = nodes.filter(({ spec }) => spec.network === network).map(({ metadata }) => metadata.name);
  const chosen = wanted ?? (names.length === 1 ? names[0] : undefined);
  if (chosen !== undefined && names.includes(chosen)) return chosen;
  if (names.length === 0)
    throw failed(`Network ${network} has no validators.`, 'Apply a ValidatorFleet or a ValidatorNode.');
  throw usageError(
    `Network ${network} has ${wanted === undefined ? 'several validators' : `no validator ${wanted}`}.`,
    `Set --validator to one of: ${names.join(', ')}.`,
  );
}
