export { checkPin, filesBytes, type PinOptions, type PretrainedSource, type SizedFiles } from './choose-files.ts';
export { claimSource } from './claim-source.ts';
export { matchesPin } from './digest.ts';
export { type DownloadOptions, downloadFiles } from './download.ts';
export { filesInFolder } from './folder-files.ts';
export type { HubFetch, HubOptions, HubResponse } from './hub-client.ts';
export { hubSource } from './hub-source.ts';
export { readSourceHeader } from './source-header.ts';
