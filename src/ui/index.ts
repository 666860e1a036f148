/**
 * The web page that shows the fleets of one namespace and asks their models, with the rights of the viewer. It changes nothing.
 *
 * `feed.ts` watches the cluster, `view.ts` decides what is shown and is pure, `server.ts` serves it. The modules in `page/` run
 * in the browser. They import each other and, for types, `page-state.ts`. `murmur ui` and the operator serve the same page, and
 * differ in how they authenticate a viewer: `local-page.ts` and `shared-page.ts`.
 */
import { randomBytes } from 'node:crypto';
import type { ListenAddress } from '../api/index.ts';
import type { Log } from '../lib/base/index.ts';
import { Client, type ClusterConfig, HttpTransport, type Transport, Unauthorized } from '../lib/kube/index.ts';
import { asViewer, toValidators, withoutCredentials } from './as-viewer.ts';
import type { ReadCurves } from './curve-reader.ts';
import { CHECK_DEADLINE_MS, Feed, type FeedOptions, type Intervals, kinds } from './feed.ts';
import { type RunningPage, serveLocalPage } from './local-page.ts';
import { Sessions } from './sessions.ts';
import { sharedPage } from './shared-page.ts';
import { TokenCheck } from './token-check.ts';
import { Watches } from './watches.ts';

export type { ReadCurves } from './curve-reader.ts';
export type { FeedOptions } from './feed.ts';
export type { RunningPage } from './local-page.ts';
export { type DrawnMark, drawMarks, type Mark, type MarkedVersions, marksOf } from './page/curve-marks.ts';
export { linearScale, linePath, px, timeTicks } from './page/geometry.ts';
export { valueAxis, valueScale } from './page/value-axis.ts';
export type { CurvePoint } from './page-state.ts';

/** Serves the page on loopback until the signal is aborted. @param port 0 for a free one @throws if the port is taken */
export async function startPage(
  options: FeedOptions & { readonly transport: Transport; readonly port: number },
): Promise<RunningPage> {
  const feed = new Feed(options);
  const page = await serveLocalPage({
    token: randomBytes(18).toString('base64url'),
    port: options.port,
    feeds: { state: feed.states, curves: feed.curves },
    viewer: { client: options.client, transport: options.transport, namespace: options.namespace },
    clock: options.clock,
  });
  const running = feed.run();
  return {
    url: page.url,
    close: async () => {
      await page.close();
      await running;
    },
  };
}

/** Options of the page that the operator serves to everybody with a token. */
export interface SharedOptions extends Pick<FeedOptions, 'clock' | 'random'> {
  /** Address and CA of the cluster. Its credentials are never used. */
  readonly cluster: ClusterConfig;
  readonly listen: ListenAddress;
  /** Namespace that is shown first. */
  readonly namespace: string;
  /** @param where namespace, and a connection with the viewer's token */
  readonly readCurves: (where: { readonly transport: Transport; readonly namespace: string }) => ReadCurves;
  readonly log: Log;
}

/** Slower than for one viewer, since there can be many, and other work has to go on. */
const sharedIntervals: Intervals = { stateMs: 2000, checkMs: 15_000, curvesMs: 30_000 };

/** Serves the page to everybody who has a token of the cluster, until it is closed. @throws if it cannot listen */
export async function startSharedPage(options: SharedOptions): Promise<RunningPage> {
  const { clock, random, log, readCurves, listen } = options;
  const cluster = withoutCredentials(options.cluster);
  const transport = new HttpTransport({ config: cluster, clock });
  const access = { cluster, transport, clock };
  const now = (): number => clock.monotonic();
  const clientOf = (token: string): Client =>
    new Client({ transport: asViewer(transport, token), clock, random, userAgent: 'murmuration-ui', attempts: 2 });
  const watches = new Watches({
    clock,
    log,
    makeFeed: (token, namespace, signal, onRejected) =>
      new Feed({
        client: clientOf(token),
        cluster: '',
        namespace,
        readCurves: readCurves({ transport: toValidators(access, token, namespace, signal), namespace }),
        clock,
        random,
        signal,
        intervals: sharedIntervals,
        onRejected,
      }),
  });
  const tokens = new TokenCheck({ now, ask: (token, namespace) => isAccepted(clientOf(token), namespace) });
  const connect = (token: string, namespace: string, signal: AbortSignal) => ({
    client: clientOf(token),
    transport: toValidators(access, token, namespace, signal),
  });
  const http = sharedPage({
    namespace: options.namespace,
    tokens,
    sessions: new Sessions(now),
    watches,
    connect,
    clock,
  });
  const close = async (): Promise<void> => {
    await http.close();
    await watches.close();
    await transport.close();
  };
  try {
    return { url: await http.listen({ ...listen }), close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Whether the API server authenticates these credentials. Also true if it is unavailable: then the page shows the error. */
async function isAccepted(client: Client, namespace: string): Promise<boolean> {
  try {
    await client.with({ attempts: 1 }).page(kinds.nodes, { namespace, limit: 1, deadlineMs: CHECK_DEADLINE_MS });
  } catch (error) {
    return !(error instanceof Unauthorized);
  }
  return true;
}

export {
  type CodeMetric,
  codeMetricsIn,
  isCodeMetric,
  nameOfCodeMetric,
  valueOfCodeMetric,
} from './page/code-metrics.ts';
