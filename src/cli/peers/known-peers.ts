/** Reads a validator's view of its peers from its status and metrics. Pure. */
import type { ValidatorNode } from '../../api/index.ts';
import { printable } from '../../client/pod/exchange.ts';
import { compareNames } from '../../lib/base/index.ts';
import { samplesOf } from './read-metrics.ts';

/** A peer's reputation at one validator. Each part is from 0 to 1. */
export interface Reputation {
  readonly score?: number;
  readonly storage?: number;
  readonly learning?: number;
  readonly interactions?: number;
}

/** A peer of a validator, with the fields of `-o json`. */
export interface KnownPeer {
  /** Name of the ValidatorNode, absent for the operator and for users. */
  readonly name?: string;
  readonly peerId?: string;
  /** Whether there is a connection now. */
  readonly connected: boolean;
  readonly reputation?: Reputation;
}

/** The models that a validator has sent to others and received from them since it started. */
export interface Exchanges {
  readonly model: string;
  readonly sent: number;
  /** Could not be delivered. */
  readonly failed: number;
  /** Received and merged. */
  readonly merged: number;
  /** Received, but not merged: it would have made the local model worse. */
  readonly refused: number;
  readonly sentBytes: number;
  readonly receivedBytes: number;
}

/**
 * The other validators of the network, by name, then connected peers that are not validators.
 * @param connected peer ids
 * @param metrics of the validator, as text
 */
export function knownPeers(
  self: ValidatorNode,
  nodes: readonly ValidatorNode[],
  connected: readonly string[],
  metrics: string,
): readonly KnownPeer[] {
  const ratings = Map.groupBy(
    samplesOf(metrics, 'murmuration_peer_reputation_ratio'),
    ({ labels }) => labels.peer ?? '',
  );
  const ratingOf = (name: string): { readonly reputation?: Reputation } => {
    const parts = ratings.get(name);
    if (parts === undefined) return {};
    return { reputation: Object.fromEntries(parts.map(({ labels, value }) => [labels.part ?? '', value])) };
  };
  const others = nodes
    .filter(({ spec, metadata }) => spec.network === self.spec.network && metadata.name !== self.metadata.name)
    .sort((a, b) => compareNames(a.metadata.name, b.metadata.name))
    .map(({ metadata: { name }, status }): KnownPeer => {
      const peerId = status?.peerId;
      return {
        name,
        ...(peerId === undefined ? {} : { peerId }),
        connected: peerId !== undefined && connected.includes(peerId),
        ...ratingOf(name),
      };
    });
  const named = new Set(others.map(({ peerId }) => peerId));
  const nonValidators = connected.filter((peerId) => !named.has(peerId)).sort();
  return [...others, ...nonValidators.map((peerId) => ({ peerId: printable(peerId), connected: true }))];
}

/** Exchanged models by name of the Model. */
export function exchangesOf(metrics: string): readonly Exchanges[] {
  const counts = samplesOf(metrics, 'murmuration_exchanges_total');
  const bytes = samplesOf(metrics, 'murmuration_exchange_bytes_total');
  const sum = (samples: typeof counts, wanted: Readonly<Record<string, string>>): number =>
    samples
      .filter(({ labels }) => Object.entries(wanted).every(([name, value]) => labels[name] === value))
      .reduce((total, { value }) => total + value, 0);
  const models = [...new Set(counts.map(({ labels }) => labels.model ?? ''))].sort();
  return models.map((model) => ({
    model: printable(model),
    sent: sum(counts, { model, direction: 'out', outcome: 'ok' }),
    failed: sum(counts, { model, direction: 'out', outcome: 'failed' }),
    merged: sum(counts, { model, direction: 'in', outcome: 'ok' }),
    refused: sum(counts, { model, direction: 'in', outcome: 'refused' }),
    sentBytes: sum(bytes, { model, direction: 'out' }),
    receivedBytes: sum(bytes, { model, direction: 'in' }),
  }));
}
