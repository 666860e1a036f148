import { isJointNetwork } from '../../api/index.ts';
import { ConfigMap, type Stores } from '../../kube/index.ts';
import type { Dependencies } from '../dependencies.ts';
import type { Authority } from '../network/authority-keeper.ts';
import { readRecord } from '../network/charter-record.ts';
import { networkKey } from '../network/network-key.ts';
import { lookup, watched } from '../watch/watched.ts';
import { readAgreements } from './record.ts';
import { type Terms, termsOf } from './terms.ts';

/** The terms of a network, from the caches; undefined if it has one owner. */
export async function readTerms(
  stores: Stores,
  { overlays }: Pick<Dependencies, 'overlays'>,
  authority: Authority,
  namespace: string,
  name: string,
): Promise<Terms | undefined> {
  const network = `${namespace}/${name}`;
  const object = lookup.network(stores, namespace, name);
  const models = lookup.modelsOf(stores, namespace, name);
  const charters = stores.of(ConfigMap, watched.charters.selector);
  const [record, { charter, sets }] = await Promise.all([
    readAgreements(lookup.agreementsOf(stores, namespace, name), object, authority),
    readRecord(charters.get(networkKey(namespace, name)), { authority: authority.peerId, network }),
  ]);
  // After a restore from a backup, validators have a newer charter than the recorded one.
  const heard = overlays.peerCharter(network);
  const last = heard !== undefined && heard.seq > (charter?.seq ?? 0) ? heard : charter;
  const spec = object !== undefined && isJointNetwork(object) ? object.spec : undefined;
  return termsOf({ spec, record, authority: authority.peerId, models, charter: last, sets });
}
