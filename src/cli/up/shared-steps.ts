/** The parts of `up` that are the same for all kinds of clusters. */

import { connect, useConnection } from '../../client/cluster/connection.ts';
import { loadKubeConfig, namespaceOf } from '../../client/cluster/find-kubeconfig.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { type Applied, applyManifest, type ManifestObject } from './manifest.ts';
import type { ToolOptions } from './run-program.ts';
import { toolOptions } from './settings.ts';
import type { Report, Step } from './show-steps.ts';

/** The result of the steps. */
export interface Outcome {
  /** Flags that select the cluster. */
  readonly cluster: ClusterFlags;
  /** Path of kubectl, undefined if it is not installed. */
  readonly kubectl: string | undefined;
  /** The image of the operator, which validators run by default. */
  readonly image: string;
  readonly changes: readonly Applied[];
  /** Whether any step changed anything. */
  readonly changed: boolean;
}

interface Waiter {
  readonly promise: Promise<unknown>;
  readonly reject: (reason: unknown) => void;
}

/** A step that rejects the promises in `gives` when it fails, so that steps waiting for them end. */
export function step(
  name: string,
  gives: readonly Waiter[],
  io: Io,
  signal: AbortSignal,
  run: (options: ToolOptions, begin: Report['begin'], note: Report['note']) => Promise<string>,
): Step {
  for (const { promise } of gives) promise.catch(() => undefined);
  return {
    name,
    run: async (report) => {
      try {
        return await run(
          toolOptions(io, signal, (line) => tell(report, line)),
          report.begin,
          report.note,
        );
      } catch (error) {
        for (const { reject } of gives) reject(error);
        throw error;
      }
    },
  };
}

/** The step that applies the manifest as soon as the cluster is ready. */
export function manifestStep(
  objects: readonly ManifestObject[],
  changes: PromiseWithResolvers<readonly Applied[]>,
  io: Io,
  signal: AbortSignal,
  reached: () => Promise<ClusterFlags>,
): Step {
  return step('manifest', [changes], io, signal, async (_options, begin) => {
    const flags = await reached();
    begin();
    const config = await loadKubeConfig(flags, io);
    return useConnection(connect(config, namespaceOf(config, flags), signal), async (connection) => {
      const applied = await applyManifest(connection.client, objects, connection.namespace);
      changes.resolve(applied);
      return appliedText(applied);
    });
  });
}

/** Keeps lines with an estimate such as "about 15 min" visible; other lines replace each other. */
function tell(report: Report, line: string): void {
  if (/\babout \d+ min/.test(line)) report.note(line);
  else report.say(line);
}

/** `fleet "flock", model "digits": unchanged`. */
export function appliedText(applied: readonly Applied[]): string {
  if (applied.length === 0) return 'none';
  const changes = new Set(applied.map((one) => one.change));
  const [only] = changes;
  const text = applied.map((one) => `${one.kind} "${one.name}"${changes.size > 1 ? ` ${one.change}` : ''}`).join(', ');
  return changes.size > 1 ? text : `${text}: ${only}`;
}
