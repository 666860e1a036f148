import { isJointNetwork } from '../../api/index.ts';
import { ConfigMap, type Stores } from '../../lib/kube/index.ts';
import type { Dependencies } from '../context/dependencies.ts';
import type { Authority } from '../network/authority-keeper.ts';
import { type CharterRecord, readRecord } from '../network/charter-record.ts';
import { networkKey } from '../objects/network-key.ts';
import { lookup, watched } from '../watch/watched.ts';
import { readAgreements, storedAgreements } from './record.ts';
import { type Terms, termsOf } from './terms.ts';

/** The terms of a network, from the caches; undefined if it has one owner. */
export async function readTerms(
  stores: Stores,
  { overlays }: Pick<Dependencies, 'overlays'>,
  authority: Authority,
  namespace: string,
  name: string,
): Promise<Terms | undefined> {
  const object = lookup.network(stores, namespace, name);
  const models = lookup.modelsOf(stores, namespace, name);
  const [record, { charter: last, sets }] = await Promise.all([
    readAgreements(storedAgreements(stores, namespace, name), object, authority),
    readLastCharter(stores, { overlays }, authority, namespace, name),
  ]);
  const spec = object !== undefined && isJointNetwork(object) ? object.spec : undefined;
  return termsOf({ spec, record, authority: authority.peerId, models, charter: last, sets });
}

/** The newest charter that is known, with the recorded voting sets. */
export async function readLastCharter(
  stores: Stores,
  { overlays }: Pick<Dependencies, 'overlays'>,
  authority: Authority,
  namespace: string,
  name: string,
): Promise<Pick<CharterRecord, 'charter' | 'sets'>> {
  const network = `${namespace}/${name}`;
  const stored = stores.of(ConfigMap, watched.charters.selector).get(networkKey(namespace, name));
  const { charter, sets } = await readRecord(stored, { authority: authority.peerId, network });
  // After a restore from a backup, validators have a newer charter than the recorded one.
  const heard = overlays.peerCharter(network);
  return { charter: heard !== undefined && heard.seq > (charter?.seq ?? 0) ? heard : charter, sets };
}
