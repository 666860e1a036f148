import type { TrafficKind } from '../../../../api/index.ts';

/** By the name in the id. A test fails for a protocol of seats or buyers that is missing here. */
const PROTOCOL_KINDS: ReadonlyMap<string, TrafficKind> = new Map([
  ['learn', 'weights'],
  ['round', 'weights'],
  ['round-sums', 'weights'],
  ['round-weights', 'weights'],
  ['block', 'versions'],
  ['chunks', 'versions'],
  ['result', 'versions'],
  ['round-notes', 'votes'],
  ['settlement', 'votes'],
  ['versions', 'votes'],
  ['voting-set', 'votes'],
  ['agreements', 'agreements'],
  ['accusations', 'audits'],
  ['audit', 'audits'],
  ['check-answer', 'audits'],
  ['hello', 'overhead'],
]);

/** Undefined for the protocols of libp2p. Gossip is counted by its topics. */
export const kindOfProtocol = (id: string): TrafficKind | undefined =>
  id.startsWith('/murmuration/') ? PROTOCOL_KINDS.get(id.split('/')[2] ?? '') : undefined;

export function kindOfTopic(name: string): TrafficKind | undefined {
  const topic = name.split('/').at(-2);
  return topic === 'reports' || topic === 'votes' ? topic : undefined;
}
