// Encodes and decodes DAG-CBOR, with a size limit and a schema, for all data of peers and most files. Also bitmaps, Merkle
// trees, and the type, size and byte order of tensors.
// Every module may import this file. It imports no other module, and no other module imports a CBOR library.

export * from './bfloat16.ts';
export * from './bitmap.ts';
export * from './checked.ts';
export { jsonIfValid } from './json.ts';
export { fromLittleEndian, littleEndian } from './little-endian.ts';
export { MalformedError, unlessMalformed } from './malformed.ts';
export * from './merkle.ts';
export { encodeInParts, Hole } from './parts.ts';
export { roundTrip, UNENCODABLE } from './round-trip.ts';
export { Template } from './template.ts';
export * from './tensor.ts';
export * from './tensor-stream.ts';
