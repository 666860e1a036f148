// The object store of the cluster: in memory, with a history for watches, and saved in a file that survives crashes of
// the process. Implements how objects are created, changed and deleted. The rules for fields are in fields/ and kinds/.
export { openStore, type Store, type StoreOptions } from './open.ts';
export { readSaved } from './restore.ts';
