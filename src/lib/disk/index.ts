// Writes files that survive crashes and power cuts, completely or not at all. The file system is passed in.
// Every module may import this file. It imports no other module.
export { allocatedBytes, BLOCK_BYTES, inBlocks } from './allocated.ts';
export { type BlockingSyncs, makeFolderSync, realSyncs } from './blocking-syncs.ts';
export { CHECKSUM_BYTES, Checksums, checksumKey } from './checksums.ts';
export { DamagedChunkError, encodeChunkIndex, indexPathOf } from './chunked-file.ts';
export { createFile } from './create-file.ts';
export { type Disk, type DiskFile, errorCode, ifMissing, realDisk, type Space } from './disk.ts';
export { GroupSync } from './group-sync.ts';
export { Headroom } from './headroom.ts';
export * from './replace-file.ts';
export * from './stored-file.ts';
export { isVolumeFull, VolumeFullError } from './volume-full.ts';
export { writeAt, writeAtSync } from './write-at.ts';
export { WriteBehind } from './write-behind.ts';
