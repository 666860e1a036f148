/** Writes tar archives: the format ustar of POSIX.1-1988, for files with short names. Pure. */

/** A file of an archive. */
export interface TarFile {
  /** Path with at most 100 bytes. */
  readonly name: string;
  readonly content: Uint8Array;
}

const block = 512;

/** @param seconds time of all files, unix time */
export function tarOf(files: readonly TarFile[], seconds: number): Buffer {
  const parts = files.flatMap(({ name, content }) => {
    const padding = Buffer.alloc((block - (content.byteLength % block)) % block);
    return [headerOf(name, content.byteLength, seconds), content, padding];
  });
  return Buffer.concat([...parts, Buffer.alloc(2 * block)]);
}

function headerOf(name: string, size: number, seconds: number): Buffer {
  if (Buffer.byteLength(name) > 100) throw new RangeError(`the name ${name} is too long for a tar archive`);
  const header = Buffer.alloc(block);
  const octal = (value: number, at: number, length: number): void => {
    header.write(
      Math.floor(value)
        .toString(8)
        .padStart(length - 1, '0'),
      at,
    );
  };
  header.write(name, 0);
  octal(0o644, 100, 8);
  octal(0, 108, 8);
  octal(0, 116, 8);
  octal(size, 124, 12);
  octal(seconds, 136, 12);
  header.write('0', 156);
  header.write('ustar\0' + '00', 257, 'latin1');
  // The checksum counts its own field as spaces.
  header.fill(' ', 148, 156);
  const sum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148, 'latin1');
  return header;
}
