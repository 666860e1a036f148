/** Finds out from the logs of training pods why the code has failed. */
import { LABELS, type Model } from '../../../api/index.ts';
import type { Connection } from '../../../client/cluster/connection.ts';
import { cut } from '../../../lib/base/index.ts';
import { Pod } from '../../../lib/kube/index.ts';
import { outputText } from '../../logs/line-text.ts';
import { type LogRequest, readLines } from '../../logs/read-lines.ts';
import { withoutLauncher } from './launcher-frames.ts';

const MAX_PODS = 4;
const READ_LINES = 200;
const SHOWN_LINES = 40;
const MAX_LINE_LENGTH = 400;
const TIMEOUT_MS = 10_000;

const HEADER = 'Traceback (most recent call last):';
const startsTraceback = (line: string): boolean => line.includes(HEADER);

/** The last traceback in one of these logs, or else the end of the first that is not empty. Pure. */
export function tracebackIn(logs: readonly (readonly string[])[]): readonly string[] {
  const lines = logs.find((log) => log.some(startsTraceback)) ?? logs.find((log) => log.length > 0) ?? [];
  return withoutLauncher(lines.slice(Math.max(0, lines.findLastIndex(startsTraceback))))
    .slice(-SHOWN_LINES)
    .map((line) => cut(startsTraceback(line) ? HEADER : outputText(line), MAX_LINE_LENGTH));
}

/** Empty if no log can be read: a pod may be gone or not started, and that must not hide the failure of the code. */
export async function readTraceback(
  connection: Connection,
  model: Model,
  stop: AbortSignal,
): Promise<readonly string[]> {
  const { client, namespace } = connection;
  const signal = AbortSignal.any([stop, AbortSignal.timeout(TIMEOUT_MS)]);
  const selector = { labels: { [LABELS.trainingModel]: model.metadata.name } };
  const { items } = await client.list(Pod, { namespace, selector, signal }).catch(() => ({ items: [] }));
  // Serving pods have the label too.
  const trains = ({ metadata }: Pod): number => Number(metadata.labels?.[LABELS.trainingFor] !== undefined);
  const requests = items
    .toSorted((a, b) => trains(b) - trains(a))
    .slice(0, MAX_PODS)
    .flatMap(({ metadata }) => [false, true].map((previous) => ({ namespace, pod: metadata.name, previous })));
  const read = async (request: Omit<LogRequest, 'container'>): Promise<readonly string[]> => {
    const lines = readLines(connection.transport, { ...request, container: 'code', tail: READ_LINES }, signal);
    return Array.fromAsync(lines, ({ text }) => text).catch(() => []);
  };
  return tracebackIn(await Promise.all(requests.map(read)));
}
