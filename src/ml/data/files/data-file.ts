/** A file in memory, an open file on disk, or a folder. */
export type DataBytes =
  | Uint8Array
  | { readonly descriptor: number; readonly size: number }
  | { readonly folder: string };

/** Data as stored: one file, or one for records and one for labels. */
export type DataFile = DataBytes | { readonly records: DataBytes; readonly labels: DataBytes };
