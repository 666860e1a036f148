import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { encode, MalformedError } from '../../../../src/lib/codec/index.ts';
import { type Overlay, Refusal, serve } from '../../../../src/network/overlay/index.ts';
import {
  ask,
  bytesCodec,
  cborCodec,
  declareProtocol,
  only,
  type PeerRole,
  type Requester,
  versioned,
} from '../../../../src/network/protocol/index.ts';
import { eventually } from './fleet.ts';
import { handlers } from './handlers.ts';
import { connected, type OwnedPeer, Owners } from './joint/owners.ts';

const numberCodec = versioned(cborCodec(z.object({ v: z.literal(1), n: z.int() }), { what: 'a number', maxBytes: 32 }));
const DOUBLE = declareProtocol({
  id: '/murmuration/double/1.0.0',
  callers: only(['validator'], 'only validators may double'),
  request: numberCodec,
  reply: numberCodec,
  timeoutMs: 20_000,
  maxConcurrentPerPeer: 2,
});
const double = ({ n }: { readonly n: number }) => ({ n: 2 * n });
const VALID = encode({ v: 1, n: 2 });
const MALFORMED = Uint8Array.of(0xff);

describe('a served protocol', () => {
  /** The peers are named after their roles. */
  function served(changes: Partial<typeof DOUBLE> = {}, admits?: (peer: string) => boolean) {
    const overlay = handlers((peer) => peer as PeerRole);
    const handler = vi.fn(double);
    serve(overlay, { ...DOUBLE, ...changes }, handler, admits && { admits });
    return { handler, call: (bytes: Uint8Array, from: PeerRole) => overlay.call(DOUBLE, bytes, from) };
  }

  it('gives its handler the decoded request, and sends the reply with its version', async () => {
    const { call, handler } = served();
    expect(await call(VALID, 'validator')).toEqual(encode({ v: 1, n: 4 }));
    expect(handler.mock.lastCall![0]).toEqual({ n: 2 });
  });

  it('refuses another role before it decodes the request or asks the service', async () => {
    const admits = vi.fn(() => true);
    const { call } = served({}, admits);
    await expect(call(MALFORMED, 'user')).rejects.toMatchObject(DOUBLE.callers.refusal);
    expect(admits).not.toHaveBeenCalled();
  });

  it('refuses a caller that the service does not admit', async () => {
    await expect(served({}, () => false).call(MALFORMED, 'validator')).rejects.toMatchObject(DOUBLE.callers.refusal);
  });

  it('checks the role last if it is declared so, but still before the handler runs', async () => {
    const callers = { ...DOUBLE.callers, isCheckedLast: true };
    const { call, handler } = served({ callers });
    await expect(call(MALFORMED, 'user')).rejects.toMatchObject({ code: 'malformed' });
    await expect(call(VALID, 'user')).rejects.toMatchObject({ code: 'not-allowed' });
    expect(handler).not.toHaveBeenCalled();
    const absent = served({ callers }, () => {
      throw new Refusal('not-here', 'nobody doubles here');
    });
    await expect(absent.call(VALID, 'user')).rejects.toMatchObject({ code: 'not-here' });
  });

  it('refuses a malformed request, or fails if it is declared so', async () => {
    await expect(served().call(MALFORMED, 'validator')).rejects.toMatchObject({ name: 'Refusal', code: 'malformed' });
    await expect(served({ failsOnMalformed: true }).call(MALFORMED, 'validator')).rejects.toThrow(MalformedError);
  });

  it('does not blame the caller for a MalformedError of the handler', async () => {
    const { call, handler } = served();
    handler.mockImplementation(() => numberCodec.decode(MALFORMED));
    await expect(call(VALID, 'validator')).rejects.toThrow(MalformedError);
  });

  it('does not copy messages of plain bytes', async () => {
    const overlay = handlers();
    serve(overlay, { ...DOUBLE, request: bytesCodec(32), reply: bytesCodec(32) }, (bytes) => bytes);
    expect(await overlay.call(DOUBLE, VALID, 'a')).toBe(VALID);
  });
});

describe('a request', () => {
  it('has the declared limits, unless the caller gives others', async () => {
    const request = vi.fn<Requester['request']>(async () => VALID);
    await ask({ request }, 'a', DOUBLE, { n: 2 });
    await ask({ request }, 'a', { ...DOUBLE, waitMs: 3 }, { n: 2 });
    await ask({ request }, 'a', DOUBLE, { n: 2 }, { timeoutMs: 5, maxReplyBytes: 7 });
    expect(request.mock.calls).toEqual([
      ['a', DOUBLE.id, VALID, { timeoutMs: 20_000, maxReplyBytes: 32 }],
      ['a', DOUBLE.id, VALID, { timeoutMs: 3, maxReplyBytes: 32 }],
      ['a', DOUBLE.id, VALID, { timeoutMs: 5, maxReplyBytes: 7 }],
    ]);
  });
});

describe('the callers of a real overlay', () => {
  const roles = ['validator', 'server', 'operator', 'user', 'seat'] as const;
  const protocolFor = (role: PeerRole) =>
    declareProtocol({ ...DOUBLE, id: `/murmuration/${role}/1.0.0`, callers: only([role], `only for a ${role}`) });
  const owners = new Owners();
  const peers = new Map<PeerRole, OwnedPeer>();
  let hub: OwnedPeer;

  beforeAll(async () => {
    hub = await owners.peer('a', 'exposed', (overlay: Overlay) => {
      for (const role of roles) serve(overlay, protocolFor(role), double);
    });
    const own: OwnedPeer[] = [];
    for (const role of ['validator', 'server', 'operator', 'user'] as const) {
      const peer = await owners.peer('a', 'validator');
      own.push({ ...peer, member: { ...peer.member, role: role === 'operator' ? 'observer' : role } });
      peers.set(role, peer);
    }
    const seat = await owners.peer('b', 'dials');
    peers.set('seat', seat);
    await owners.charter([hub, ...own], [seat.abroad]);
    await owners.charter([seat], [hub.abroad]);
    await connected(hub, seat);
    await eventually('the members are connected', 20_000, () =>
      own.every(({ id }) => hub.overlay.peers().includes(id)),
    );
  });
  afterAll(() => owners[Symbol.asyncDispose]());

  it.each(roles)('may call only the protocol of their role: %s', async (role) => {
    const { overlay } = peers.get(role)!;
    for (const other of roles) {
      const reply = ask(overlay, hub.id, protocolFor(other), { n: 2 });
      if (other === role) expect(await reply).toEqual({ n: 4 });
      // The joint node does not even offer the protocols of members.
      else
        await expect(reply).rejects.toMatchObject(role === 'seat' ? { kind: 'unreachable' } : { code: 'not-allowed' });
    }
  });

  it('do not include a stranger', () => {
    expect(hub.overlay.roleOf('stranger')).toBeUndefined();
  });
});
