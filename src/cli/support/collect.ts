/** Collects diagnostics of a fleet. It never reads Secrets or ConfigMaps. */

import { findCondition, isServer, isTrue, KINDS, NODE_CONDITIONS, PORTS, type ValidatorNode } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { clientKind, listedKinds } from '../../client/cluster/list.ts';
import { isStopped } from '../../client/cluster/stopped.ts';
import { reasonOf } from '../../client/errors.ts';
import { exchange, MAX_JSON_BYTES, printable, refusalOf } from '../../client/pod/exchange.ts';
import {
  type AnyKind,
  Event,
  Node,
  NotFound,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  Service,
} from '../../lib/kube/index.ts';
import { examine } from '../doctor/examine.ts';
import type { Facts } from '../doctor/facts.ts';
import { limitRanges, networkPolicies, readFacts, resourceQuotas, storageClasses } from '../doctor/read-facts.ts';
import type { Io } from '../io.ts';
import { readLines } from '../logs/read-lines.ts';
import { redactObject, redactText } from './redact.ts';
import { logWithoutCells, withoutCells } from './without-cells.ts';

/** A file of the bundle, already without secrets and cells. */
export interface BundleFile {
  readonly name: string;
  readonly text: string;
}

export interface Collected {
  readonly pieces: readonly BundleFile[];
  /** What could not be read, and why. */
  readonly missing: readonly string[];
}

/** Maximum number of validators whose logs, status and metrics are collected. Those that are not ready come first. */
const MAX_VALIDATORS = 32;
const CONCURRENCY = 4;

/** Kinds whose objects are collected: in the namespace, or of the whole cluster. */
const kinds: readonly AnyKind[] = [
  ...Object.values(listedKinds),
  clientKind(KINDS.Network),
  ...[Pod, Service, PersistentVolumeClaim, PodDisruptionBudget, Event, Node],
  resourceQuotas,
  limitRanges,
  networkPolicies,
  storageClasses,
];

/** @param lines last lines of each log */
export async function collect(connection: Connection, lines: number, io: Io): Promise<Collected> {
  const { client, namespace } = connection;
  const { signal } = io;
  const pieces: BundleFile[] = [];
  const missing: string[] = [];
  const add = async (name: string, read: () => Promise<string>): Promise<void> => {
    try {
      const text = await read();
      if (text !== '') pieces.push({ name, text });
    } catch (error) {
      signal.throwIfAborted();
      // The cluster has no such kind.
      if (error instanceof NotFound) return;
      missing.push(printable(redactText(`${name}: ${reasonOf(error)}`)));
    }
  };

  const facts = await readFacts(connection, io);
  const { release, version, serverAheadMs } = facts;
  const { node } = process.versions;
  const versions = { murmur: release, node, platform: process.platform, kubernetes: version, serverAheadMs, namespace };
  await add('versions.json', async () => json(versions));
  await add('findings.json', async () => json(examine(withoutCellsIn(facts))));
  const restarted = new Set<string>();
  for (const kind of kinds) {
    await add(`objects/${kind.plural}.json`, async () => {
      const { items } = await client.list(kind, { ...(kind.namespaced ? { namespace } : {}), signal });
      if (kind === Pod) for (const name of restartedIn(items as readonly Pod[])) restarted.add(name);
      return items.length === 0 ? '' : json(items);
    });
  }

  const operators = 'value' in facts.operators ? facts.operators.value : [];
  if (operators.length > 0) await add('objects/operators.json', async () => json(operators));
  const nodes = 'value' in facts.listed ? facts.listed.value.nodes : [];
  const jobs = [
    ...operators.map(
      ({ metadata }) =>
        () =>
          logOf(metadata.namespace ?? '', metadata.name, 'operator'),
    ),
    ...worstFirst(nodes).map((one) => () => validator(one)),
  ];
  for (let first = 0; first < jobs.length; first += CONCURRENCY) {
    await Promise.all(jobs.slice(first, first + CONCURRENCY).map((job) => job()));
  }
  return { pieces: pieces.toSorted((a, b) => a.name.localeCompare(b.name, 'en')), missing };

  async function validator(node: ValidatorNode): Promise<void> {
    const {
      metadata: { name },
      spec,
      status,
    } = node;
    if (isStopped(node)) return void missing.push(`${name} has no pod: ${findCondition(node, 'PodReady')?.message}`);
    const pod = status?.podName ?? name;
    await Promise.all([logOf(namespace, pod, 'validator'), isServer(node) || logOf(namespace, pod, 'signer')]);
    if (spec.vllm !== undefined) missing.push(`the log of vLLM in ${pod}, which can quote prompts`);
    await add(`validators/${name}.status.json`, async () => json(JSON.parse(await ask(pod, '/status'))));
    await add(`validators/${name}.metrics.txt`, async () => redactText(await ask(pod, '/metrics')));
  }

  async function logOf(where: string, pod: string, container: string, previous = false): Promise<void> {
    await add(`logs/${pod}.${container}${previous ? '.previous' : ''}.log`, async () => {
      const texts: string[] = [];
      const request = { namespace: where, pod, container, previous, tail: lines };
      for await (const { text } of readLines(connection.transport, request, signal)) texts.push(text);
      const shown = container === 'validator' ? logWithoutCells(texts) : texts;
      return redactText(shown.map((text) => `${text}\n`).join(''));
    });
    if (!previous && restarted.has(`${pod}.${container}`)) await logOf(where, pod, container, true);
  }

  async function ask(pod: string, path: string): Promise<string> {
    const asked = { transport: connection.transport, namespace, pod };
    const { status, bytes } = await exchange(asked, { path, accept: '*/*', maxBytes: MAX_JSON_BYTES, signal });
    if (status !== 200) throw new Error(`port ${PORTS.http}: ${refusalOf(status, bytes)}`);
    return bytes.toString('utf8');
  }
}

const json = (value: unknown): string => `${JSON.stringify(redactObject(withoutCells(value)), null, 2)}\n`;

/** Findings quote the messages of conditions. */
const withoutCellsIn = (facts: Facts): Facts => ({ ...facts, listed: withoutCells(facts.listed) as Facts['listed'] });

/** Containers that have restarted, as `pod.container`. The log from before says why. */
const restartedIn = (pods: readonly Pod[]): readonly string[] =>
  pods.flatMap(({ metadata, status }) =>
    [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
      .filter(({ restartCount }) => restartCount > 0)
      .map(({ name }) => `${metadata.name}.${name}`),
  );

const worstFirst = (nodes: readonly ValidatorNode[]): readonly ValidatorNode[] =>
  nodes
    .toSorted((a, b) => Number(isTrue(a, NODE_CONDITIONS.Ready)) - Number(isTrue(b, NODE_CONDITIONS.Ready)))
    .slice(0, MAX_VALIDATORS);
