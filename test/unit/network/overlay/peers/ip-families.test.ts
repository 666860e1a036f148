import dns from 'node:dns';
import { networkInterfaces } from 'node:os';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { everyFamily } from '../../../../../src/network/overlay/peers/libp2p-node.ts';
import { allConnected, Fleet } from '../fleet.ts';

const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));

describe('IPv4 and IPv6', () => {
  let fleet: Fleet;
  beforeEach(async () => {
    fleet = await Fleet.create();
  });
  afterEach(async () => {
    vi.restoreAllMocks();
    await fleet.stop();
  });

  it('are both used for a wildcard address', () => {
    const both = ['/ip4/0.0.0.0/tcp/4001', '/ip6/::/tcp/4001'];
    expect(everyFamily(['/ip4/0.0.0.0/tcp/4001'])).toEqual(both);
    expect(everyFamily(['/ip6/::/tcp/4001'])).toEqual(both);
    expect(everyFamily(both)).toEqual(both);
    const others = ['/ip4/127.0.0.1/tcp/4001', '/ip4/0.0.0.0/tcp/0'];
    expect(everyFamily(others)).toEqual(others);
  });

  // Charters have /dns4 addresses, which every release can read.
  it.runIf(hasIpv6)('are both found by the /dns4 address of a charter', async () => {
    const [anna, bert] = [await fleet.peer('anna', { listen: ['/ip6/::1/tcp/0'] }), await fleet.peer('bert')];
    const port = anna.overlay.addresses[0]?.split('/').at(-1);
    vi.spyOn(dns, 'lookup').mockImplementation(((_name: string, options: dns.LookupOptions, done: unknown) => {
      const found = { address: '::1', family: 6 };
      if (options.all) (done as (e: null, all: object[]) => void)(null, [found]);
      else (done as (e: null, address: string, family: number) => void)(null, found.address, found.family);
    }) as typeof dns.lookup);
    const members = [
      { ...anna.member, addresses: [`/dns4/anna.birds.svc/tcp/${port}`] },
      { ...bert.member, addresses: [] },
    ];
    const signed = await fleet.charter(members);
    // Anna starts first, so that she accepts Bert's first dial.
    for (const { overlay } of [anna, bert]) await overlay.adopt(signed);
    await allConnected([anna, bert]);
  });
});
