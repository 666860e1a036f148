/** Decides which changes have to be on the disk before anybody learns of them. Pure. */
import { deepEqual } from '../../lib/base/index.ts';
import type { KubeObject } from '../json.ts';
import type { Entry } from './history.ts';

/** Nothing depends on them after a restart of the machine. */
const FLEETING: ReadonlySet<string> = new Set(['events', 'leases.coordination.k8s.io']);

/**
 * False for events, leases and changes of a status alone, which are most writes. Their authors write them again, and keep what they must
 * not forget in ConfigMaps and Secrets.
 */
export function mustSync({ table, before, object, gone }: Entry): boolean {
  if (FLEETING.has(table)) return false;
  return gone || before === undefined || !deepEqual(withoutStatus(before), withoutStatus(object));
}

const withoutStatus = (object: KubeObject): unknown => ({
  ...object,
  status: null,
  metadata: { ...object.metadata, resourceVersion: null, managedFields: null },
});
