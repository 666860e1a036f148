/** HTTP requests to a forwarded port of a pod. */
import { Agent, type Dispatcher } from 'undici';
import { reasonOf } from '../errors.ts';
import type { Tunnels } from './tunnels.ts';

/** Not the global dispatcher, which may use an HTTP proxy. Callers set all deadlines. */
const agent = new Agent({ allowH2: false, headersTimeout: 0, bodyTimeout: 0 });

/** Returns as soon as the answer begins, and follows no redirect. @throws an Error with the reason why there is no answer */
export async function requestOverTunnel(
  tunnels: Pick<Tunnels, 'to' | 'refusal'>,
  { pod, port }: { readonly pod: string; readonly port: number },
  request: Omit<Dispatcher.RequestOptions, 'origin'>,
): Promise<Dispatcher.ResponseData> {
  const origin = `http://127.0.0.1:${await tunnels.to(pod, port)}`;
  try {
    return await agent.request({ ...request, origin });
  } catch (error) {
    throw new Error(tunnels.refusal(pod) ?? reasonOf(error));
  }
}
