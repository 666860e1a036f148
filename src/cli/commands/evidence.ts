import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { modelUid } from '../../api/index.ts';
import { showEvidence } from '../../trust/index.ts';
import { type Connection, withConnection } from '../cluster/connection.ts';
import { failed, fileReason, usageError } from '../errors.ts';
import { askEvidence, type Collected } from '../evidence/ask-evidence.ts';
import {
  type EvidenceLine,
  evidenceLine,
  evidenceTable,
  type Names,
  verdictText,
} from '../evidence/describe-evidence.ts';
import { evidenceIn } from '../evidence/read-evidence.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import type { Listed } from '../fleet/listed.ts';
import { listFleets } from '../fleet/read.ts';
import type { Io } from '../io.ts';
import { runningIn } from '../predict/choose.ts';
import { jsonText, printJson } from '../render/json.ts';

/** Maximum number of validators to ask in each network. They gossip evidence to each other. */
const MAX_ASKED = 32;

export interface EvidenceGetFlags extends ClusterFlags {
  /** Id of the evidence, or name of a ValidatorNode. */
  readonly which: string;
  readonly out?: string;
}

/** Shows the evidence that the validators of a namespace have. */
export async function evidenceList(flags: ClusterFlags & OutputFlags, io: Io): Promise<void> {
  const { lines, asked, namespace } = await collect(flags, io);
  if (flags.output === 'json') printJson(io.out, 'EvidenceList', { asked, evidence: lines });
  else if (lines.length === 0)
    io.out.write(`No validator in namespace ${namespace} has evidence against another. ${asked.length} were asked.\n`);
  else io.out.write(`${evidenceTable(lines, io.out.columns ?? Number.POSITIVE_INFINITY).join('\n')}\n`);
}

/** Writes one piece of evidence as JSON that `murmur evidence verify` checks anywhere. */
export async function evidenceGet({ which, out, ...flags }: EvidenceGetFlags, io: Io): Promise<void> {
  const { lines, evidence, namespace } = await collect(flags, io);
  const line = lines.find(({ id }) => id === which) ?? lines.find(({ validator }) => validator === which);
  const found = line && evidence.get(line.id);
  if (found === undefined) {
    const known = lines.map(({ id }) => id);
    throw usageError(
      `No validator in namespace ${namespace} has evidence "${which}".`,
      known.length === 0 ? 'There is none at all.' : `Choose one of: ${known.join(', ')}.`,
    );
  }
  const text = jsonText('Evidence', showEvidence(found));
  if (out === undefined || out === '-') {
    io.out.write(text);
    return;
  }
  try {
    await writeFile(resolve(io.folder, out), text, { flag: 'wx' });
  } catch (error) {
    throw failed(
      `The evidence could not be written to ${out}: ${fileReason(error)}.`,
      'Choose a file that does not exist yet.',
    );
  }
  io.err.write(`Wrote ${out}. Anybody can check it: murmur evidence verify ${out}\n`);
}

/** Verifies evidence in a file. It needs no cluster. */
export async function evidenceVerify({ file, output }: OutputFlags & { readonly file: string }, io: Io): Promise<void> {
  const line = evidenceLine(await evidenceIn(file, io));
  if (output === 'json') printJson(io.out, 'EvidenceVerdict', { valid: true, ...line });
  else io.out.write(`${verdictText(line)}\n`);
}

async function collect(
  flags: ClusterFlags,
  io: Io,
): Promise<Collected & { readonly lines: readonly EvidenceLine[]; readonly namespace: string }> {
  return withConnection(flags, io, async (connection: Connection) => {
    const { client, transport, namespace, where } = connection;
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
      throw failed(
        `No validator in namespace ${namespace} answered: ${why}.`,
        `Check the fleet: murmur status ${where}`,
      );
    }
    if (collected.refusals.length > 0) io.err.write(`Not all validators answered. ${collected.refusals.join('; ')}.\n`);
    const names = namesOf(listed);
    return { ...collected, lines: [...collected.evidence.values()].map((one) => evidenceLine(one, names)), namespace };
  });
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
