/** Connects a client's stream with a port of a pod, and reports errors on a second stream. */

import type { Duplex, Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { errorMessage } from '../../../lib/base/index.ts';
import type { Ref } from '../../json.ts';
import type { Cluster } from '../request.ts';

export async function forward(
  { pods, log }: Cluster,
  pod: Ref,
  port: number,
  data: Duplex,
  errors: Writable,
): Promise<void> {
  let target: Duplex;
  try {
    target = await pods.open(pod, port);
  } catch (error) {
    errors.end(`error forwarding port ${port} to pod ${pod.name}: ${errorMessage(error)}`);
    data.end();
    return;
  }
  target.on('error', (error) => {
    log.debug({ err: error, pod: `${pod.namespace}/${pod.name}`, port }, 'a forwarded connection failed');
    data.destroy();
  });
  data.pipe(target).pipe(data);
  try {
    // The connection ends when the pod closes it, since the pod may still send data after the client has finished.
    await finished(data, { readable: false });
    data.resume();
  } catch {
    // The client disconnected.
  } finally {
    target.destroy();
    errors.end();
  }
}
