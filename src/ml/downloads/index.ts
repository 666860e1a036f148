// How data files and pretrained models get onto a machine: HTTP with proxies, allowed addresses and the rate limits of hubs, buckets,
// the credentials that a fleet grants, and the chunks in which a base is downloaded from validators.
// Worker threads do not load it. Other modules import only this file.
export * from './base-check.ts';
export * from './base-files.ts';
export * from './base-format.ts';
export * from './base-parts.ts';
export * from './base-ranges.ts';
export { dataFetcher } from './data-fetcher.ts';
export type { Environment, Reach } from './dispatcher.ts';
export { fileFetcher } from './file-fetcher.ts';
export { type Grants, grantsOf } from './grants.ts';
export { hubAccess } from './hub-access.ts';
export { hubFetcher } from './hub-fetcher.ts';
export type { Bucket } from './s3/bucket.ts';
export { openBucket } from './s3/open-bucket.ts';
