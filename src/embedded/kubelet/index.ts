// The kubelet and scheduler: registers one Node, binds all pods to it, and runs their containers as child processes.
import { join } from 'node:path';
import { makeFolderSync } from '../../lib/disk/index.ts';
import type { Pods } from '../pod-access.ts';
import { kindsOf } from './kinds.ts';
import { Kubelet } from './kubelet.ts';
import { podsOf } from './logs-and-ports.ts';
import { reserveNetwork } from './network/addresses.ts';
import { registerNode } from './node.ts';
import type { KubeletOptions } from './options.ts';
import { Processes } from './processes.ts';

export type { KubeletOptions, Program } from './options.ts';

export type RunningKubelet = Pods & { close(): Promise<void> };

/** Starts the kubelet, and restarts the pods of the previous run in this folder. @throws Error with the reason and the fix */
export async function startKubelet(options: KubeletOptions): Promise<RunningKubelet> {
  const { objects, resources, folder, clock, ports } = options;
  const nodeName = 'embedded';
  const kinds = kindsOf(resources);
  makeFolderSync(folder);
  const processes = await Processes.open(join(folder, 'processes'), clock);
  const addresses = await reserveNetwork(ports);
  registerNode({ objects, nodes: kinds.nodes, name: nodeName, address: addresses.host, now: clock.now() });
  const kubelet = new Kubelet({ ...options, kinds, addresses, processes, nodeName });
  await kubelet.start();
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => {
    closing ??= kubelet.close();
    return closing;
  };
  return { ...podsOf({ objects, kinds, clock, kubelet }), close };
}
