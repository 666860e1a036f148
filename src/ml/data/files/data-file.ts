export interface DataFolder {
  readonly folder: string;
  /** For the copy of a remote folder: the paths of the files that may have rows, but were not downloaded. */
  readonly skipped?: readonly string[];
}

/** A file in memory, an open file on disk, or a folder. */
export type DataBytes = Uint8Array | { readonly descriptor: number; readonly size: number } | DataFolder;

/** Data as stored: one file, or one for records and one for labels. */
export type DataFile = DataBytes | { readonly records: DataBytes; readonly labels: DataBytes };
