import { execFile, execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';
import { isDead } from './data-folder.ts';

const BRIDGE = 'bridge0';
const run = promisify(execFile);

const PREFIX = 'murmuration-swarm';
const INTERFACE = 'eth0';
/** Prefix length of the network with peers and relay. */
const NET = 15;
/** Addresses in the private network of a peer behind NAT. */
const LAN = { router: '192.168.76.1', peer: '192.168.76.2' } as const;
/**
 * Bucket size. A TCP segment of 64 KiB fits in, so that the kernel does not have to split it, which saves CPU. bytes
 */
const BURST_BYTES = 80 * 1024;
/** Longest time of a packet in the queue of a link. */
const QUEUE_MS = 100;
/** Downlink speed relative to the uplink, so that only uplinks limit the transfer. */
const DOWN_FACTOR = 10;

/** Uplink rate of a peer, including headers. Mbit/s; undefined for no limit */
export type Rate = number | undefined;

/** Traffic of a peer's link, including headers. bytes */
export interface Wire {
  readonly sent: number;
  readonly received: number;
}

/**
 * A network namespace for each peer, all connected by a bridge in its own namespace, without access to other networks.
 * Token buckets (tbf) limit the uplink of each peer, and its downlink to {@link DOWN_FACTOR} times that rate. Another
 * namespace without limits is for the relay (relay.ts), which adds latency, since not every kernel has netem.
 */
export class Links {
  readonly addresses: readonly string[];
  /** Addresses of the relay, one for each peer. */
  readonly doors: readonly string[];
  readonly #names: readonly string[];
  readonly #hub: string;
  readonly #relay: string;
  /** The namespaces of peers behind NAT, by index. */
  readonly #inside = new Map<number, string>();

  private constructor(owner: string, peers: number) {
    const indexes = Array.from({ length: peers }, (_, index) => index);
    const address = (net: number) => (index: number) => `10.${net}.${(index + 1) >> 8}.${(index + 1) & 255}`;
    this.#names = indexes.map((index) => `${owner}-${index}`);
    this.#hub = `${owner}-hub`;
    this.#relay = `${owner}-relay`;
    this.addresses = indexes.map(address(76));
    this.doors = indexes.map(address(77));
  }

  /** Creates the namespaces. @throws Error if a program or permission is missing */
  static async open(rates: readonly Rate[]): Promise<Links> {
    mayMakeLinks();
    await sweepLinks();
    const links = new Links(`${PREFIX}-${process.pid}`, rates.length);
    try {
      await links.#make(rates);
    } catch (error) {
      await links.close();
      throw error;
    }
    return links;
  }

  /** Returns a command that runs the given one in the namespace of a peer. */
  command(index: number | 'relay', command: string, args: readonly string[]): readonly [string, readonly string[]] {
    const name = index === 'relay' ? this.#relay : (this.#inside.get(index) ?? this.#names[index] ?? '');
    return ['ip', ['netns', 'exec', name, command, ...args]];
  }

  /** Moves a peer into a private network, and makes its namespace a router that masquerades. Nobody can connect to it then. */
  async putBehindNat(index: number): Promise<void> {
    const router = this.#names[index] ?? '';
    const inside = `${router}-inside`;
    this.#inside.set(index, inside);
    await ip('netns', 'add', inside);
    await ip('-n', router, 'link', 'add', 'lan', 'type', 'veth', 'peer', 'name', INTERFACE, 'netns', inside);
    await ip('-n', router, 'addr', 'add', `${LAN.router}/24`, 'dev', 'lan');
    await ip('-n', router, 'link', 'set', 'lan', 'up');
    await ip('-n', inside, 'addr', 'add', `${LAN.peer}/24`, 'dev', INTERFACE);
    for (const device of ['lo', INTERFACE]) await ip('-n', inside, 'link', 'set', device, 'up');
    await ip('-n', inside, 'route', 'add', 'default', 'via', LAN.router);
    await ip('netns', 'exec', router, 'sh', '-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward');
    const masquerade = ['-t', 'nat', '-A', 'POSTROUTING', '-o', INTERFACE, '-j', 'MASQUERADE'];
    await ip('netns', 'exec', router, 'iptables', ...masquerade);
  }

  /** Traffic of each peer. */
  async wire(): Promise<readonly Wire[]> {
    const { stdout } = await run('ip', ['-n', this.#hub, '-s', '-j', 'link', 'show', 'type', 'veth'], {
      maxBuffer: 16 * 1024 * 1024,
    });
    const shown = JSON.parse(stdout) as readonly {
      readonly ifname: string;
      readonly stats64: Readonly<Record<'rx' | 'tx', { readonly bytes: number }>>;
    }[];
    // Counters of the bridge: what it receives was sent by the peer.
    return this.#names.map((_, index) => {
      const stats = shown.find(({ ifname }) => ifname === port(index))?.stats64;
      return { sent: stats?.rx.bytes ?? 0, received: stats?.tx.bytes ?? 0 };
    });
  }

  /** Removes the namespaces. They remain, without a name, while processes run in them. */
  async close(): Promise<void> {
    await remove([...this.#inside.values(), ...this.#names, this.#relay, this.#hub]);
  }

  /** Creates a namespace with these addresses and connects it to the bridge. */
  async #plug(name: string, outside: string, addresses: readonly string[]): Promise<void> {
    const hub = this.#hub;
    await ip('netns', 'add', name);
    await ip('-n', hub, 'link', 'add', outside, 'type', 'veth', 'peer', 'name', INTERFACE, 'netns', name);
    await ip('-n', hub, 'link', 'set', outside, 'master', BRIDGE, 'up');
    for (const address of addresses) await ip('-n', name, 'addr', 'add', `${address}/${NET}`, 'dev', INTERFACE);
    await ip('-n', name, 'link', 'set', 'lo', 'up');
    await ip('-n', name, 'link', 'set', INTERFACE, 'up');
  }

  async #make(rates: readonly Rate[]): Promise<void> {
    const hub = this.#hub;
    await ip('netns', 'add', hub);
    await ip('-n', hub, 'link', 'add', 'name', BRIDGE, 'type', 'bridge', 'mcast_snooping', '0');
    await ip('-n', hub, 'link', 'set', BRIDGE, 'up');
    await this.#plug(this.#relay, 'relay', this.doors);
    for (const [index, name] of this.#names.entries()) {
      const outside = port(index);
      await this.#plug(name, outside, this.addresses.slice(index, index + 1));
      const rate = rates[index];
      if (rate === undefined) continue;
      await shape(name, INTERFACE, rate);
      await shape(hub, outside, rate * DOWN_FACTOR);
    }
  }
}

/**
 * Removes the namespaces of killed benchmarks.
 * @throws Error if another one is running, since they would disturb each other
 */
async function sweepLinks(): Promise<void> {
  const { stdout } = await run('ip', ['netns', 'list']);
  const names = stdout.split('\n').map((line) => line.split(' ')[0] ?? '');
  const ours = names.filter((name) => name.startsWith(`${PREFIX}-`));
  for (const owner of new Set(ours.map(ownerOf))) {
    if (!isDead(owner))
      throw new Error(`another swarm benchmark is running (process ${owner}). Wait until it has ended`);
  }
  await remove(ours);
}

const ownerOf = (name: string): number => Number(name.slice(PREFIX.length + 1).split('-')[0]);

async function remove(names: readonly string[]): Promise<void> {
  for (const name of names) if (existsSync(`/run/netns/${name}`)) await ip('netns', 'delete', name);
}

const port = (index: number): string => `peer${index}`;

async function shape(namespace: string, device: string, mbit: number): Promise<void> {
  const bytesPerMs = (mbit * 1e6) / 8 / 1000;
  const limit = Math.ceil(bytesPerMs * QUEUE_MS) + BURST_BYTES;
  const bucket = ['rate', `${Math.round(mbit * 1e6)}bit`, 'burst', `${BURST_BYTES}b`, 'limit', `${limit}b`];
  await run('tc', ['-n', namespace, 'qdisc', 'add', 'dev', device, 'root', 'tbf', ...bucket]);
}

async function ip(...args: readonly string[]): Promise<void> {
  await run('ip', [...args]);
}

function mayMakeLinks(): void {
  if (process.getuid?.() !== 0) throw new Error('creating network namespaces needs root. Run this as root');
  for (const program of ['ip', 'tc']) {
    try {
      execFileSync(program, ['-V'], { stdio: 'ignore' });
    } catch {
      throw new Error(`${program} is missing. On Debian, install it with: tools/apt.sh iproute2`);
    }
  }
}
