import { keyText, type ObjectKey, Pod, type Stores } from '../../lib/kube/index.ts';
import type { Address } from '../../market/chain/index.ts';
import type { Dependencies } from '../context/dependencies.ts';
import { dialable } from '../network/plan.ts';
import { isFresh, type ReceivedReport } from '../reports/received-report.ts';
import { lookup } from '../watch/watched.ts';
import { keyAddress } from './keys.ts';

/** One of our validators that reports. */
export interface Reporting {
  readonly name: string;
  readonly peerId: string;
  /** The address of its stake key. */
  readonly key: Address;
  /** The multiaddr of its pod. */
  readonly address: string | undefined;
  readonly report: ReceivedReport['report'];
}

/** The validators of a Network whose last report is recent. */
export function reporting(stores: Stores, { reports, now }: Dependencies, key: ObjectKey): readonly Reporting[] {
  return lookup.nodesOf(stores, key.namespace, key.name).flatMap((node) => {
    const { name } = node.metadata;
    const { peerId, stake } = node.status ?? {};
    const received = reports.received(keyText(key), name);
    if (peerId === undefined || stake?.publicKey === undefined || !isFresh(received, now())) return [];
    const pod = stores.of(Pod).get({ namespace: key.namespace, name });
    const address = dialable({ nodes: [{ node, pod }] }).get(peerId);
    return [{ name, peerId, key: keyAddress(stake.publicKey), address, report: received.report }];
  });
}
