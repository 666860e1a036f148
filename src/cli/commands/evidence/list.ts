import { resolve } from 'node:path';
import { modelUid } from '../../../api/index.ts';
import { apiKeyOf } from '../../../client/cluster/api-key.ts';
import { runningIn } from '../../../client/cluster/choose.ts';
import { type Connection, withConnection } from '../../../client/cluster/connection.ts';
import { type Listed, listFleets } from '../../../client/cluster/list.ts';
import { isStopped, whyStopped } from '../../../client/cluster/stopped.ts';
import { failed, fileReason, usageError } from '../../../client/errors.ts';
import { askEvidence, type Collected } from '../../../client/evidence/ask-evidence.ts';
import { type AnyEvidence, evidenceJson } from '../../../client/evidence/read-evidence.ts';
import { fetchAccusation } from '../../../client/evidence/transfer.ts';
import { createFile } from '../../../lib/disk/index.ts';
import {
  type ConvictionLine,
  convictionLines,
  convictionTable,
  type EvidenceLine,
  evidenceLine,
  evidenceTable,
  type Names,
} from '../../evidence/describe-evidence.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { jsonText, printJson } from '../../render/json.ts';

/** Maximum number of validators to ask in each network. They gossip evidence to each other. */
const MAX_ASKED = 32;

export interface EvidenceGetFlags extends ClusterFlags {
  /** Id of the evidence, or name of a ValidatorNode. */
  readonly which: string;
  readonly out?: string;
  readonly apiKeyFile?: string | undefined;
}

/** What the validators of a namespace have. */
interface Found extends Collected {
  readonly lines: readonly EvidenceLine[];
  readonly convicted: readonly ConvictionLine[];
  readonly listed: Listed;
  readonly namespace: string;
}

/** Shows the evidence that the validators of a namespace have. */
export async function evidenceList(flags: ClusterFlags & OutputFlags, io: Io): Promise<void> {
  const { lines, convicted, asked, namespace } = await withConnection(flags, io, (to) => collect(to, io));
  const width = io.out.columns ?? Number.POSITIVE_INFINITY;
  const tables = [
    ...(lines.length === 0 ? [] : [evidenceTable(lines, width)]),
    ...(convicted.length === 0 ? [] : [convictionTable(convicted, asked.length, width)]),
  ];
  if (flags.output === 'json') printJson(io.out, 'EvidenceList', { asked, evidence: lines, convictions: convicted });
  else if (tables.length === 0)
    io.out.write(`No validator in namespace ${namespace} has evidence against another. ${asked.length} were asked.\n`);
  else io.out.write(`${tables.map((table) => table.join('\n')).join('\n\n')}\n`);
}

/** Writes one piece of evidence as JSON that `murmur evidence verify` checks anywhere. */
export async function evidenceGet({ which, out, apiKeyFile, ...flags }: EvidenceGetFlags, io: Io): Promise<void> {
  const evidence = await withConnection(flags, io, (connection) => fetchOne(connection, { which, apiKeyFile }, io));
  const text = jsonText('Evidence', evidenceJson(evidence));
  if (out === undefined || out === '-') {
    io.out.write(text);
    return;
  }
  try {
    await createFile(resolve(io.folder, out), text);
  } catch (error) {
    throw failed(
      `The evidence could not be written to ${out}: ${fileReason(error)}.`,
      'Choose a file that does not exist yet.',
    );
  }
  io.err.write(`Wrote ${out}. Anybody can check it: murmur evidence verify ${out}\n`);
}

async function fetchOne(
  connection: Connection,
  { which, apiKeyFile }: Pick<EvidenceGetFlags, 'which' | 'apiKeyFile'>,
  io: Io,
): Promise<AnyEvidence> {
  const { lines, convicted, evidence, listed, namespace } = await collect(connection, io);
  const all = [...lines, ...convicted.toSorted((a, b) => Number(b.bytes > 0) - Number(a.bytes > 0))];
  const line = all.find(({ id }) => id === which) ?? all.find(({ validator }) => validator === which);
  const doubleVote = line && evidence.get(line.id);
  if (doubleVote !== undefined) return { doubleVote };
  if (line === undefined || line.reason === 'DoubleVote') {
    const known = all.map(({ id }) => id);
    throw usageError(
      `No validator in namespace ${namespace} has evidence "${which}".`,
      known.length === 0 ? 'There is none at all.' : `Choose one of: ${known.join(', ')}.`,
    );
  }
  const model = listed.models.find(({ metadata }) => line.reason === 'ForgedAnswer' && metadata.name === line.model);
  const apiKey = model && (await apiKeyOf(model, apiKeyFile, connection, io));
  // The key goes only to validators that serve the model anyway.
  const serving = model && runningIn(model.spec.network, listed).map(({ pod }) => pod);
  const pods = line.bytes === 0 ? [] : line.checkedBy.filter((pod) => serving?.includes(pod) ?? true);
  return fetchAccusation({ transport: connection.transport, namespace }, { id: line.id, pods, apiKey }, io);
}

async function collect({ client, transport, namespace, where }: Connection, io: Io): Promise<Found> {
  const listed = await listFleets(client, namespace, io.signal);
  const networks = new Set(listed.nodes.map(({ spec }) => spec.network));
  const pods = [...networks].flatMap((network) =>
    runningIn(network, listed)
      .slice(0, MAX_ASKED)
      .map(({ pod }) => pod),
  );
  const collected = await askEvidence({ transport, namespace }, pods, io.signal);
  if (collected.asked.length === 0) {
    const why = pods.length === 0 ? 'none is running' : collected.refusals.join('; ');
    throw (
      whyStopped(listed.nodes, listed, where) ??
      failed(`No validator in namespace ${namespace} answered: ${why}.`, `Check the fleet: murmur status ${where}`)
    );
  }
  if (collected.refusals.length > 0) io.err.write(`Not all validators answered. ${collected.refusals.join('; ')}.\n`);
  const stopped = whyStopped(listed.nodes.filter(isStopped), listed, where);
  if (stopped !== undefined) io.note(`Not all validators were asked. ${stopped.message} ${stopped.fix}`);
  const names = namesOf(listed);
  const lines = [...collected.evidence.values()].map((one) => evidenceLine(one, names));
  return { ...collected, lines, convicted: convictionLines(collected.convictions, names), listed, namespace };
}

const namesOf = ({ nodes, models }: Listed): Names => ({
  validators: new Map(
    nodes.flatMap(({ metadata, status }) => {
      const keys = [status?.evidence?.publicKey, status?.stake?.publicKey];
      return keys.flatMap((key) => (key === undefined ? [] : [[key, metadata.name] as const]));
    }),
  ),
  models: new Map(models.map((model) => [modelUid(model), model.metadata.name])),
});
