/** Carries the messages of common rounds between members in one process. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { deserialize, serialize } from 'node:v8';
import type { CommonLoopOptions } from '../../learn/loops/common-rounds/common-loop.ts';
import type { CommonRounds } from '../../learn/loops/common-rounds/types.ts';

type Transport = Pick<CommonLoopOptions, 'isConnected' | 'send' | 'fetchPart' | 'askCollector'>;

/** Bytes are copied, since a receiver may take over their memory. @param roundsOf undefined while a member has no session */
export const loopback = (self: string, roundsOf: (peer: string) => CommonRounds | undefined): Transport => ({
  isConnected: (peer) => peer !== self && roundsOf(peer) !== undefined,
  async send(peer, mail) {
    await nextTurn();
    return copied(roundsOf(peer)?.answer(self, copied(mail)) ?? {});
  },
  fetchPart: async (peer, digest, offset) => roundsOf(peer)?.part(self, digest, offset),
  askCollector: async (peer, wanted, signal) =>
    new Uint8Array((await roundsOf(peer)?.answerCollector(self, wanted, signal)) ?? []),
});

/** Unlike `structuredClone`, it copies only the bytes of a view, and not its whole buffer. */
const copied = <T>(message: T): T => deserialize(serialize(message));
