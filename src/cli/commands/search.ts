import { type Model, trainingMetricsOf, versionsOfModel } from '../../api/index.ts';
import { type Location, runningIn } from '../../client/cluster/choose.ts';
import { withConnection } from '../../client/cluster/connection.ts';
import { listFleets } from '../../client/cluster/list.ts';
import { whyStopped } from '../../client/cluster/stopped.ts';
import { failed, usageError } from '../../client/errors.ts';
import { type Found, type FoundModel, searchNetwork } from '../../client/search/search-network.ts';
import { defined } from '../../lib/base/index.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { printJson } from '../render/json.ts';
import { modelsText } from '../render/models.ts';

/** Flags of `murmur search`. */
export interface SearchFlags extends ClusterFlags {
  readonly words: readonly string[];
  readonly output?: 'json' | 'wide';
}

/** Maximum number of characters in a query that validators accept. */
const MAX_LENGTH = 256;

/** Asks one validator of each network in the namespace for the models that match all words. */
export async function search(flags: SearchFlags, io: Io): Promise<void> {
  const { words, output } = flags;
  if (words.join(' ').length > MAX_LENGTH) {
    throw usageError(`The search is too long: at most ${MAX_LENGTH} characters are allowed.`, 'Use fewer words.');
  }
  const { found, listed, there } = await withConnection(flags, io, async (there) => {
    const { client, transport, namespace } = there;
    const listed = await listFleets(client, namespace, io.signal);
    const networks = [...new Set(listed.nodes.map(({ spec }) => spec.network))].sort();
    const answers = await Promise.all(
      networks.map(async (network) => {
        const pods = runningIn(network, listed).map(({ pod }) => pod);
        return { network, ...(await searchNetwork({ transport, namespace, network, pods }, words, io.signal)) };
      }),
    );
    const silent = answers.flatMap((answer) => ('refusals' in answer ? [answer] : []));
    const found = answers.flatMap((answer) => ('models' in answer ? [answer] : []));
    if (found.length === 0) throw whyStopped(listed.nodes, listed, there.where) ?? noAnswerError(silent, there);
    for (const { network, refusals } of silent) {
      const members = listed.nodes.filter(({ spec }) => spec.network === network);
      const stopped = whyStopped(members, listed, there.where);
      io.err.write(
        `Network ${network} could not be searched: ${refusals.join('; ') || 'none of its validators is running'}.\n`,
      );
      if (stopped !== undefined) io.note(`${stopped.message} ${stopped.fix}`);
    }
    return { found, listed, there };
  });
  const models = found
    .flatMap((answer) => answer.models.map((model) => withMetrics(model, listed.models)))
    .sort((a, b) => a.name.localeCompare(b.name, 'en'));
  if (output === 'json') {
    const asked = found.map(({ network, validator }: Found & { readonly network: string }) => ({ network, validator }));
    printJson(io.out, 'ModelList', { words, models, asked });
  } else if (models.length > 0) {
    io.out.write(`${modelsText(models, output === 'wide', io.out.columns ?? Number.POSITIVE_INFINITY).join('\n')}\n`);
  } else {
    io.out.write(`${noMatchText(words, there)}\n`);
  }
}

/** Adds the figures of the Model's status. They are those of most validators, so they go before what a single one has said. */
function withMetrics(found: FoundModel, models: readonly Model[]): FoundModel {
  const model = models.find(({ metadata }) => metadata.name === found.name);
  if (model === undefined) return found;
  const { servedVersion: recorded, lostVersion } = versionsOfModel(model);
  const served = found.servedVersion?.cid === lostVersion?.cid ? undefined : found.servedVersion;
  const ofServed = recorded?.cid === served?.cid ? recorded?.metrics : undefined;
  const metrics = trainingMetricsOf(model);
  return defined({
    ...found,
    metrics: Object.keys(metrics).length === 0 ? undefined : metrics,
    classes: model.status?.classes,
    servedVersion: served && { ...served, metrics: { ...served.metrics, ...ofServed } },
  });
}

function noMatchText(words: readonly string[], { namespace, where }: Location): string {
  if (words.length === 0) return `Namespace ${namespace} has no models.`;
  const wanted = words.map((word) => `"${word}"`).join(' and ');
  return `No model in namespace ${namespace} has ${wanted} in its name, task or labels.\nList all models with: murmur search ${where}`;
}

function noAnswerError(
  silent: readonly { readonly network: string; readonly refusals: readonly string[] }[],
  { namespace, where }: Location,
): Error {
  const asked = silent.flatMap(({ refusals }) => refusals);
  return asked.length === 0
    ? failed(
        `No validator is running in namespace ${namespace}, so there is none to ask.`,
        `Choose another --namespace, or check the fleet: murmur status ${where}`,
      )
    : failed(
        `No validator in namespace ${namespace} answered. ${asked.join('; ')}.`,
        `Check the fleet: murmur status ${where}`,
      );
}
