/** Assigns loopback addresses to pods. */
import { createServer, type Server } from 'node:net';

/** Port that is opened to reserve a network, so that other embedded clusters on this machine choose another one. */
const kubeletPort = 10_250;
/** Second byte of the first network to try, 127.64.0.0/16, and of the last one. */
const firstNetwork = 64;
const lastNetwork = 127;
const perNetwork = 65_000;

export interface IpAllocator {
  readonly ports: 'own' | 'mapped';
  /** Address of the node. */
  readonly host: string;
  allocate(): string;
  release(address: string): void;
  close(): void;
}

/**
 * Reserves a network that no other embedded cluster on this machine uses.
 * @param ports as in the kubelet's options
 */
export async function reserveNetwork(ports: 'own' | 'mapped' | undefined): Promise<IpAllocator> {
  if (ports === 'mapped') return addressesIn(firstNetwork, 'mapped');
  for (let network = firstNetwork; network <= lastNetwork; network += 1) {
    const taken = await reserve(`127.${network}.0.1`);
    if (taken instanceof Object) return addressesIn(network, 'own', taken);
    if (taken === 'missing' && ports === undefined) return addressesIn(firstNetwork, 'mapped');
    if (taken === 'missing') break;
  }
  throw new Error(
    `all networks for pods, 127.${firstNetwork}.0.0 to 127.${lastNetwork}.0.0, are in use. Stop other embedded clusters on this machine.`,
  );
}

function reserve(host: string): Promise<Server | 'missing' | 'taken'> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve('taken');
      // macOS has only 127.0.0.1.
      else if (error.code === 'EADDRNOTAVAIL') resolve('missing');
      else reject(error);
    });
    server.listen({ host, port: kubeletPort }, () => {
      server.unref();
      resolve(server);
    });
  });
}

function addressesIn(network: number, ports: 'own' | 'mapped', held?: Server): IpAllocator {
  const taken = new Set<number>();
  let last = 0;
  const text = (number: number): string => `127.${network}.${(number + 1) >> 8}.${(number + 1) & 255}`;
  const isUsable = (number: number): boolean => ![0, 255].includes((number + 1) & 255);
  return {
    ports,
    host: ports === 'own' ? text(0) : '127.0.0.1',
    allocate() {
      for (let tries = 0; tries < perNetwork; tries += 1) {
        // Reuse addresses as late as possible, since other pods may have cached them.
        last = (last % perNetwork) + 1;
        if (taken.has(last) || !isUsable(last)) continue;
        taken.add(last);
        return text(last);
      }
      throw new Error('all pod addresses are in use');
    },
    release: (address) => {
      const [, , high = 0, low = 0] = address.split('.').map(Number);
      taken.delete(high * 256 + low - 1);
    },
    close: () => void held?.close(),
  };
}
