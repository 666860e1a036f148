/**
 * Writes groups and float32 arrays as an HDF5 file, following the HDF5 File Format Specification 3.0: superblock version 0, object
 * headers version 1, links stored in the header of their group, and contiguous data. HDF5 1.8 and newer read it.
 */
import { littleEndian } from '../../../lib/codec/index.ts';

/** An array of float32, or a group with its members by name. */
export type Hdf5Object =
  | { readonly shape: readonly number[]; readonly data: Float32Array }
  | { readonly members: ReadonlyMap<string, Hdf5Object> };

const SIGNATURE = Buffer.from('\x89HDF\r\n\x1a\n', 'latin1');
const SUPERBLOCK_BYTES = 96;
const NO_ADDRESS = Buffer.alloc(8, 0xff);
/** Types of header messages. */
const MESSAGE = { dataspace: 1, linkInfo: 2, datatype: 3, fillValue: 5, link: 6, layout: 8, groupInfo: 10 } as const;

/** Version 1 of class "floating point", little-endian, implied leading bit, sign in bit 31; then the fields of IEEE 754 binary32. */
const FLOAT32 = [Buffer.of(0x11, 0x20, 31, 0), u32(4), u16(0), u16(32), Buffer.of(23, 8, 0, 23), u32(127)];

/** The bytes of a file with this root group. */
export function encodeHdf5(root: Hdf5Object): Uint8Array {
  const parts: Uint8Array[] = [];
  let end = SUPERBLOCK_BYTES;
  const append = (bytes: Uint8Array): number => {
    const address = end;
    const padding = paddingOf(bytes.length);
    parts.push(bytes, padding);
    end += bytes.length + padding.length;
    return address;
  };
  // Members come before their group, which needs their addresses.
  const write = (object: Hdf5Object): number =>
    'members' in object
      ? append(groupHeader([...object.members].map(([name, member]) => [name, write(member)])))
      : append(datasetHeader(object.shape, append(littleEndian(object.data)), object.data.byteLength));
  const rootAddress = write(root);
  return Buffer.concat([superblock(rootAddress, end), ...parts]);
}

function superblock(root: number, end: number): Buffer {
  const versionsAndSizes = Buffer.of(0, 0, 0, 0, 0, 8, 8, 0);
  const treeRanksAndFlags = [u16(4), u16(16), u32(0)];
  const addresses = [u64(0), NO_ADDRESS, u64(end), NO_ADDRESS];
  const rootEntry = [u64(0), u64(root), Buffer.alloc(24)];
  return Buffer.concat([SIGNATURE, versionsAndSizes, ...treeRanksAndFlags, ...addresses, ...rootEntry]);
}

function groupHeader(links: readonly (readonly [name: string, address: number])[]): Buffer {
  return header([
    message(MESSAGE.linkInfo, [Buffer.of(0, 0), NO_ADDRESS, NO_ADDRESS]),
    message(MESSAGE.groupInfo, [Buffer.of(0, 0)]),
    ...links.map(([name, address]) =>
      // Version 1; the length of the name has two bytes.
      message(MESSAGE.link, [Buffer.of(1, 1), u16(Buffer.byteLength(name)), Buffer.from(name), u64(address)]),
    ),
  ]);
}

function datasetHeader(shape: readonly number[], address: number, bytes: number): Buffer {
  return header([
    message(MESSAGE.dataspace, [Buffer.of(1, shape.length, 0, 0), u32(0), ...shape.map(u64)]),
    message(MESSAGE.datatype, FLOAT32),
    // Version 2, space allocated early, never filled, no value.
    message(MESSAGE.fillValue, [Buffer.of(2, 1, 1, 0)]),
    // Version 3, contiguous.
    message(MESSAGE.layout, [Buffer.of(3, 1), u64(address), u64(bytes)]),
  ]);
}

function header(messages: readonly Buffer[]): Buffer {
  const body = Buffer.concat(messages);
  const references = 1;
  return Buffer.concat([Buffer.of(1, 0), u16(messages.length), u32(references), u32(body.length), u32(0), body]);
}

function message(type: number, fields: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(fields);
  const padding = paddingOf(body.length);
  return Buffer.concat([u16(type), u16(body.length + padding.length), u32(0), body, padding]);
}

/** Headers and messages start at multiples of eight bytes. */
const paddingOf = (length: number): Buffer => Buffer.alloc((8 - (length % 8)) % 8);

function u16(value: number): Buffer {
  const bytes = Buffer.alloc(2);
  bytes.writeUInt16LE(value);
  return bytes;
}

function u32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

function u64(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(value));
  return bytes;
}
