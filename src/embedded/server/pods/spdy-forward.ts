/** Port-forwarding for kubectl: two SPDY streams per connection, one for data and one for errors. */
import type { Duplex } from 'node:stream';
import type { Ref } from '../../json.ts';
import type { Cluster } from '../request.ts';
import { SpdyError } from '../spdy/error.ts';
import { serveSpdy } from '../spdy/session.ts';
import type { SpdyStream } from '../spdy/stream.ts';
import { forward } from './forward.ts';
import { isPort } from './target.ts';

export const PROTOCOL = 'portforward.k8s.io';

export async function serveSpdyForward(cluster: Cluster, pod: Ref, connection: Duplex): Promise<void> {
  /** Streams that wait for the second one of their pair, by type and request number. */
  const unpaired = new Map<string, SpdyStream>();
  const join = (stream: SpdyStream): void => {
    const { headers } = stream;
    const [type, pair] = [headers.get('streamtype'), headers.get('requestid') ?? ''];
    const port = Number(headers.get('port'));
    if ((type !== 'data' && type !== 'error') || !isPort(port)) {
      stream.destroy();
      return;
    }
    const partner = unpaired.get(`${type === 'data' ? 'error' : 'data'} ${pair}`);
    if (partner === undefined) {
      unpaired.set(`${type} ${pair}`, stream);
      stream.once('close', () => unpaired.delete(`${type} ${pair}`));
      return;
    }
    const [data, errors] = type === 'data' ? [stream, partner] : [partner, stream];
    // The client sends nothing on it, but a stream has to be read to its end before it closes.
    errors.resume();
    void forward(cluster, pod, port, data, errors);
  };
  try {
    await serveSpdy(connection, join);
  } catch (error) {
    const what =
      error instanceof SpdyError
        ? 'a port-forward was closed: the client does not speak SPDY/3.1'
        : 'a port-forward failed';
    cluster.log.debug({ err: error, pod: `${pod.namespace}/${pod.name}` }, what);
  }
}
