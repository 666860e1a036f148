import { BlockList, isIP, SocketAddress } from 'node:net';
import { isOnHosts } from '../../lib/base/index.ts';

/** The environment variable with what the specs of others may reach besides public addresses. */
export const ALLOWED_ADDRESSES = 'MURMURATION_ALLOWED_ADDRESSES';

/** A download has led to a host that it may not reach. The message is the end of a sentence. */
export class HostRefusedError extends Error {
  override readonly name = 'HostRefusedError';
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 6 ? 'ipv6' : 'ipv4');

function rangesOf(ranges: readonly string[]): BlockList {
  const list = new BlockList();
  for (const [address = '', bits] of ranges.map((range) => range.split('/'))) {
    if (bits === undefined) list.addAddress(address, familyOf(address));
    else list.addSubnet(address, Number(bits), familyOf(address));
  }
  return list;
}

const GLOBAL_UNICAST = rangesOf(['2000::/3']);
/** The special-purpose ranges of RFC 6890 and its updates, and multicast. */
const SPECIAL = rangesOf([
  ...['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3'],
  ...['10.0.0.0/8', '100.64.0.0/10', '172.16.0.0/12', '192.168.0.0/16', '198.18.0.0/15'],
  ...['192.0.0.0/24', '192.0.2.0/24', '192.88.99.0/24', '198.51.100.0/24', '203.0.113.0/24'],
  ...['2001::/23', '2001:db8::/32', '2002::/16', '3fff::/20'],
  // These look public: the host agent of Azure, and the default range of Services on GKE.
  ...['168.63.129.16', '34.118.224.0/20'],
]);
/** IPv4-mapped addresses, and NAT64, through which a cluster without IPv4 reaches most servers. */
const WITH_IPV4 = rangesOf(['::ffff:0:0/96', '64:ff9b::/96']);

/** The IPv4 address that an IPv6 address stands for, or else the address itself. */
function unwrapped(address: string): string {
  if (isIP(address) !== 6 || !WITH_IPV4.check(address, 'ipv6')) return address;
  const [high = '', low = ''] = new SocketAddress({ address, family: 'ipv6' }).address.split(':').slice(-2);
  return isIP(low) === 4 ? low : Buffer.from(high.padStart(4, '0') + low.padStart(4, '0'), 'hex').join('.');
}

function isRange(entry: string): boolean {
  const [, address = '', bits = '0'] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(entry) ?? [];
  return isIP(address) !== 0 && Number(bits) <= (isIP(address) === 6 ? 128 : 32);
}

const isHost = (entry: string): boolean => /^(\*\.)?[\w.-]+(:\d+)?$/.test(entry) && !/^[\d.]+$/.test(entry);

/** Public addresses, and what the administrator has added. */
export class AllowedAddresses {
  readonly #ranges: BlockList;
  readonly #hosts: readonly string[];

  /**
   * @param setting CIDR ranges, IP addresses, and hosts as in `accepts.hosts`, separated by commas
   * @throws HostRefusedError for any other entry
   */
  constructor(setting: string) {
    const entries = setting.split(/[,\s]/).filter((entry) => entry !== '');
    const wrong = entries.findIndex((entry) => !isRange(entry) && !isHost(entry));
    if (wrong !== -1) {
      throw new HostRefusedError(
        `entry ${wrong + 1} of ${ALLOWED_ADDRESSES} must be a range such as 10.2.0.0/16, or a host such as files.example:9000`,
      );
    }
    this.#ranges = rangesOf(entries.filter(isRange));
    this.#hosts = entries.filter((entry) => !isRange(entry));
  }

  /** Whether the host is allowed wherever its name leads. */
  hasHost(url: URL): boolean {
    return isOnHosts(url, this.#hosts);
  }

  /** Whether an IP address is public, or in an allowed range. */
  has(given: string): boolean {
    if (isIP(given) === 0) return false;
    const address = unwrapped(given);
    const family = familyOf(address);
    if (this.#ranges.check(address, family)) return true;
    return !SPECIAL.check(address, family) && (family === 'ipv4' || GLOBAL_UNICAST.check(address, family));
  }
}
