/** The output of code whose pods are gone, as its validators have kept it. */
import { modelUid } from '../../api/index.ts';
import { runningIn } from '../../client/cluster/choose.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { reasonOf } from '../../client/errors.ts';
import { readSiteLog } from '../../client/pod/site-files.ts';
import { compareNames } from '../../lib/base/index.ts';
import { listModels } from './choose-logs.ts';
import type { Log, TrainingChoice } from './training-logs.ts';

export interface KeptLog {
  readonly log: Log;
  readonly lines: readonly string[];
}

/** @returns those that are not empty, and why others could not be read */
export async function keptLogs(
  connection: Connection,
  { models, validators }: TrainingChoice,
  signal: AbortSignal,
): Promise<{ readonly kept: readonly KeptLog[]; readonly refusals: readonly string[] }> {
  const { client, namespace } = connection;
  const { items: nodes } = await client.list(listedKinds.nodes, { namespace, signal });
  const kept: KeptLog[] = [];
  const refusals: string[] = [];
  for (const model of (await listModels(connection, signal)).filter(({ spec }) => spec?.code !== undefined)) {
    for (const { node, pod } of runningIn(model.spec.network, { nodes })) {
      if (!models.includes(model.metadata.name) && !validators.includes(node)) continue;
      const log: Log = { name: `${model.metadata.name}/${node}`, request: { namespace, pod, container: 'code' } };
      try {
        const text = (await readSiteLog({ connection, pod, uid: modelUid(model), signal })).toString();
        if (text !== '') kept.push({ log, lines: text.replace(/\n$/, '').split('\n') });
      } catch (error) {
        signal.throwIfAborted();
        refusals.push(`The log that ${node} keeps cannot be read: ${reasonOf(error)}.`);
      }
    }
  }
  return { kept: kept.sort((a, b) => compareNames(a.log.name, b.log.name)), refusals };
}
