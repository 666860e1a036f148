/** Limits of an upload of code. Packing and unpacking apply the same ones. */

/** Total size of the files, bytes. */
export const MAX_CODE_BYTES = 64 * 1024 * 1024;

export const MAX_CODE_FILES = 10_000;

/** Size of the archive, bytes. It is not compressed, and each file adds two headers with its path. */
export const MAX_ARCHIVE_BYTES = MAX_CODE_BYTES + MAX_CODE_FILES * 2200;

/** Length of a path in the archive, bytes. */
export const MAX_PATH_BYTES = 1024;
