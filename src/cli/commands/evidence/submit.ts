import { modelUid } from '../../../api/index.ts';
import { runningIn } from '../../../client/cluster/choose.ts';
import { withConnection } from '../../../client/cluster/connection.ts';
import { type Listed, listFleets, listNetworks } from '../../../client/cluster/list.ts';
import { whyStopped } from '../../../client/cluster/stopped.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { type AnyEvidence, evidenceIn, shownFile } from '../../../client/evidence/read-evidence.ts';
import { submitTo } from '../../../client/evidence/transfer.ts';
import { accusedBy } from '../../../network/audit/index.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

/** One honest validator is enough, since it passes the evidence on. */
const MAX_ASKED = 4;
const REVEALS =
  'This evidence contains the request. It becomes visible to all validators, also those of other owners, and to all who may use the model.';

export interface EvidenceSubmitFlags extends ClusterFlags, OutputFlags {
  readonly file: string;
  readonly yes?: boolean;
}

/** Gives evidence to validators, which check it and pass it on. */
export async function evidenceSubmit({ file, yes, output, ...flags }: EvidenceSubmitFlags, io: Io): Promise<void> {
  const evidence = await evidenceIn(file, io);
  if ('accusation' in evidence && evidence.accusation.reason === 'ForgedAnswer') {
    if (yes !== true) throw usageError(`${REVEALS} Nothing was sent.`, 'Add --yes if the request is not confidential.');
    io.err.write(`${REVEALS}\n`);
  }
  const answers = await withConnection(flags, io, async ({ client, transport, namespace, where }) => {
    const networks = await listNetworks(client, namespace, io.signal);
    const listed = await listFleets(client, namespace, io.signal);
    const pods = podsFor(evidence, { ...listed, networks });
    if (pods.length > 0) return submitTo({ transport, namespace }, pods, evidence, io);
    throw (
      whyStopped(listed.nodes, listed, where) ??
      usageError(
        `No running validator in namespace ${namespace} can check ${shownFile(file)}.`,
        `Choose the --namespace of its model, or check the fleet: murmur status ${where}`,
      )
    );
  });
  const accepted = answers.some(({ finding }) => finding === 'proven');
  if (output === 'json') printJson(io.out, 'EvidenceSubmission', { accepted, answers });
  else io.out.write(answers.map(({ pod, finding, why }) => `${pod}: ${finding}. ${why}\n`).join(''));
  if (!accepted) throw failed('No validator has accepted the evidence.', `Check it: murmur evidence verify ${file}`);
}

/** Validators of the network that it is about, other than the accused. */
function podsFor(evidence: AnyEvidence, listed: Listed): readonly string[] {
  const { stakeKey, model } =
    'accusation' in evidence
      ? accusedBy(evidence.accusation)
      : { stakeKey: evidence.doubleVote.a.vote.voter, model: evidence.doubleVote.a.vote.model };
  const accused = listed.nodes.find(({ status }) => status?.stake?.publicKey === stakeKey);
  // Another owner's key can also vote twice for a statement, or for a model that we do not have.
  const name = 'doubleVote' in evidence ? evidence.doubleVote.a.vote.network : undefined;
  const named = listed.networks?.find(
    ({ status }) => name !== undefined && name === (status?.agreement?.id ?? status?.chain?.network),
  );
  const network =
    (listed.models.find((one) => modelUid(one) === model) ?? accused)?.spec.network ?? named?.metadata.name;
  return (network === undefined ? [] : runningIn(network, listed))
    .filter(({ node }) => node !== accused?.metadata.name)
    .slice(0, MAX_ASKED)
    .map(({ pod }) => pod);
}
