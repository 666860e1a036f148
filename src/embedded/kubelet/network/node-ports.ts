/** Node ports of services, in place of kube-proxy. */
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { Dependencies } from '../../dependencies.ts';
import { type KubeObject, refOf } from '../../json.ts';
import { hasNodePorts, NODE_PORTS, type Service, type ServicePort } from '../../kinds/index.ts';
import type { Objects } from '../../objects.ts';
import type { Pod } from '../../pod.ts';
import type { Retries } from '../../retries.ts';
import type { EventRecorder } from '../events.ts';
import type { Kinds } from '../kinds.ts';
import type { Endpoint } from './files.ts';
import { endpointOf } from './services.ts';

/** For all users of this machine. Pods are not isolated from it, so nothing of them is offered to other machines. */
const HOST = '127.0.0.1';
/** Pause before a port that could not be opened is tried again. */
const RETRY_MS = 2000;

export interface NodePortsOptions extends Dependencies {
  readonly objects: Objects;
  readonly kinds: Kinds;
  readonly events: EventRecorder;
  readonly retries: Retries;
  /** Pods see connections come from the node's address, and so can tell them from port forwards. */
  readonly addresses: { readonly host: string };
  /** The real address of a pod's port. */
  readonly locate: (at: Endpoint) => Endpoint;
}

/** A TCP port of a service that has node ports. */
interface Wanted {
  readonly service: Service;
  readonly port: ServicePort;
}

interface Listener {
  readonly nodePort: number;
  readonly server: Server;
  readonly sockets: Set<Socket>;
}

/**
 * Listens on the node ports of services, and forwards each connection to a pod. A service without one gets a port after that was opened, since
 * only this shows that no other embedded cluster on the machine has it.
 */
export class NodePorts {
  readonly #options: NodePortsOptions;
  /** Both by uid of the service and its port. */
  readonly #listeners = new Map<string, Listener>();
  #wanted: ReadonlyMap<string, Wanted> = new Map();
  #cancelRetry: (() => void) | undefined;
  #isClosed = false;

  constructor(options: NodePortsOptions) {
    this.#options = options;
  }

  /** Opens and closes ports as the services say now. */
  update(): void {
    const { objects, kinds } = this.#options;
    const services = this.#isClosed ? [] : (objects.list(kinds.services).items as readonly Service[]);
    this.#wanted = new Map(
      services
        .filter(({ spec }) => hasNodePorts(spec.type))
        .flatMap((service) => (service.spec.ports ?? []).map((port) => ({ service, port })))
        .filter(({ port }) => port.protocol === 'TCP')
        .map((one) => [`${one.service.metadata.uid}/${one.port.port}`, one]),
    );
    for (const [key, { nodePort }] of this.#listeners) {
      const port = this.#wanted.get(key)?.port;
      if (port === undefined || (port.nodePort || nodePort) !== nodePort) this.#close(key);
    }
    for (const [key, wanted] of this.#wanted) {
      const listener = this.#listeners.get(key);
      if (listener === undefined) this.#listen(key, wanted);
      else if (listener.server.listening && !wanted.port.nodePort) this.#assign(wanted, listener.nodePort);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelRetry?.();
    this.update();
  }

  #listen(key: string, { service, port }: Wanted): void {
    const { random, clock, events, kinds, retries } = this.#options;
    const { first, last } = NODE_PORTS;
    const nodePort = port.nodePort || first + Math.floor(random() * (last - first + 1));
    const sockets = new Set<Socket>();
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      sockets.add(socket.once('close', () => sockets.delete(socket)));
      this.#forward(key, socket);
    });
    const update = (): void => retries.run('node ports of services', () => this.update());
    this.#listeners.set(key, { nodePort, server, sockets });
    server.on('error', (error: NodeJS.ErrnoException) => {
      if (server.listening || this.#listeners.get(key)?.server !== server) return;
      this.#listeners.delete(key);
      const isOtherPortFine = !port.nodePort && error.code === 'EADDRINUSE';
      this.#cancelRetry?.();
      this.#cancelRetry = clock.after(isOtherPortFine ? 0 : RETRY_MS, update);
      if (isOtherPortFine) return;
      const message = `Cannot listen on ${HOST}:${nodePort} (${error.code}). Stop the program that has this port, or set another nodePort.`;
      const event = { type: 'Warning', reason: 'FailedToListen', message, by: 'kube-proxy' } as const;
      retries.run(`event of node port ${key}`, () => events.record(kinds.services, service, event));
    });
    server.listen({ host: HOST, port: nodePort }, () => port.nodePort || update());
  }

  #assign({ service, port }: Wanted, nodePort: number): void {
    const { objects, kinds } = this.#options;
    const ports = service.spec.ports?.map((one) => (one === port ? { ...one, nodePort } : one));
    const assigned: KubeObject = { ...service, spec: { ...service.spec, ports } };
    // If the service has changed since it was listed, another update follows.
    objects.amend(kinds.services, refOf(service), ({ metadata }) =>
      metadata.resourceVersion === service.metadata.resourceVersion ? assigned : undefined,
    );
  }

  #forward(key: string, client: Socket): void {
    const { objects, kinds, locate, addresses } = this.#options;
    const wanted = this.#wanted.get(key);
    const to = wanted && endpointOf(wanted.service, wanted.port, objects.list(kinds.pods).items as readonly Pod[]);
    if (to === undefined) {
      client.on('error', () => undefined).resetAndDestroy();
      return;
    }
    const pod = connect({ ...locate(to), localAddress: addresses.host, allowHalfOpen: true, noDelay: true });
    client.on('error', () => pod.destroy()).on('close', () => pod.destroySoon());
    pod.on('error', () => client.destroy()).on('close', () => client.destroySoon());
    client.pipe(pod).pipe(client);
  }

  #close(key: string): void {
    const listener = this.#listeners.get(key);
    this.#listeners.delete(key);
    listener?.server.close();
    for (const socket of listener?.sockets ?? []) socket.destroy();
  }
}
