import type { Command } from 'commander';
import { connect } from '../../client/cluster/connection.ts';
import { loadKubeConfig, namespaceOf } from '../../client/cluster/find-kubeconfig.ts';
import { printable } from '../../client/pod/exchange.ts';
import { defineKind, type KubeObject, Namespace } from '../../lib/kube/index.ts';
import { type Completion, complete, type ResourceKind } from '../completion/complete.ts';
import type { Io } from '../io.ts';

/** A slow cluster must not block the shell. */
const TIMEOUT_MS = 2000;

const customKind = (kind: string) =>
  defineKind<KubeObject & { readonly spec?: { readonly code?: object } }>({
    group: 'murmuration.dev',
    version: 'v1alpha1',
    kind,
    plural: `${kind.toLowerCase()}s`,
    namespaced: true,
  });

const kinds = {
  validators: customKind('ValidatorNode'),
  fleets: customKind('ValidatorFleet'),
  models: customKind('Model'),
  namespaces: Namespace,
} as const;

/** Prints the completions of the last word, one per line, with a description after a tab. Shells call it. */
export async function printCompletion(program: Command, words: readonly string[], io: Io): Promise<void> {
  const completion = complete(program, words);
  const last = words.at(-1) ?? '';
  const names = completion.named.length === 0 ? [] : await namesOf(completion, io).catch(() => []);
  const found = [...completion.candidates, ...names.filter((name) => name.startsWith(last)).map((word) => ({ word }))];
  for (const { word, description } of found as Completion['candidates']) {
    io.out.write(`${printable(word)}${description === undefined ? '' : `\t${printable(description)}`}\n`);
  }
}

/** Names of objects in the cluster that the typed flags select. @throws if it does not answer */
async function namesOf({ named, flags }: Completion, io: Io): Promise<readonly string[]> {
  const config = await loadKubeConfig(flags, io);
  const signal = AbortSignal.any([io.signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const connection = connect(config, namespaceOf(config, flags), signal);
  const { client, namespace } = connection;
  const list = async (name: ResourceKind): Promise<readonly string[]> => {
    const scope = name === 'namespaces' ? {} : { namespace };
    const { items } = await client.list(kinds[name] as (typeof kinds)['models'], { ...scope, signal });
    return items.map(({ metadata }) => metadata.name);
  };
  try {
    return (await Promise.all(named.map(list))).flat();
  } finally {
    await connection.close();
  }
}
