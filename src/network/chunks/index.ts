// Versions of models in chunks: the store on disk, manifests, the swarm that exchanges chunks, the verified fetch of single blocks,
// storage challenges, and the choice of blocks to delete.
// It imports base, codec, disk, protocol and threads; the network is passed in.
// Other modules import this file only.

export * from './block-protocol.ts';
export * from './buffer-map.ts';
export * from './challenge.ts';
export { cidOf, cidSchema, DAG_CBOR, isBlockCid, matches, parseBlockCid, RAW } from './cid.ts';
export * from './errors.ts';
export * from './fetch/from-any.ts';
export * from './fetch/from-peer.ts';
export * from './fetch/source.ts';
export * from './fetcher.ts';
export * from './holdings.ts';
export * from './manifest.ts';
export { merkleRoot } from './merkle.ts';
export * from './pieces.ts';
export * from './result-protocol.ts';
export * from './retention.ts';
export * from './store.ts';
export type { Unit } from './swarm/chunk-requests.ts';
export { CHUNKS_PROTOCOL } from './swarm/messages.ts';
export * from './swarm/swarm.ts';
export * from './upload.ts';
export * from './version.ts';
