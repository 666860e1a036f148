export { checkPin, filesBytes, type PretrainedSource, type SizedFiles } from './choose-files.ts';
export { claimSource } from './claim-source.ts';
export { datasetFiles } from './dataset-files.ts';
export { digestMismatch, hasDigest, hashFor, matchesPin } from './digest.ts';
export { downloadFiles } from './download.ts';
export { filesInFolder } from './folder-files.ts';
export type { HubFetch, HubOptions } from './hub-client.ts';
export { hubSource } from './hub-source.ts';
export { readSourceHeader } from './source-header.ts';
