/**
 * Messages between the benchmark and a peer process, ours or libtorrent. The process gets the path of a PeerConfig
 * (JSON) as its only argument, reads commands from stdin and writes events to stdout, one JSON object per line. It ends
 * when stdin closes, also if the benchmark was killed.
 *
 *     up -> meet -> ready -> go -> done        stats and leave at any time
 *
 * Times are milliseconds of CLOCK_MONOTONIC, which all processes share.
 */

/** seed: has the file from the start. receiver: downloads it. liar: claims to have everything and sends wrong data. */
export type Role = 'seed' | 'receiver' | 'liar';

export interface PeerConfig {
  /** 0 is the seed. */
  readonly index: number;
  readonly role: Role;
  /** An empty folder for its files. */
  readonly folder: string;
  readonly file: FileConfig;
  /** IP addresses of the peers by index. */
  readonly addresses: readonly string[];
  readonly port: number;
  /** Identifier of the file, which the seed creates and reports. */
  readonly version?: string;
  /** Settings for this type of program. */
  readonly engine: unknown;
}

/** The distributed file. Equal values give equal contents. */
export interface FileConfig {
  readonly bytes: number;
  readonly chunkBytes: number;
  /** Seed of the random content. */
  readonly seed: number;
  /** For libtorrent: a file to distribute in place of random content. */
  readonly path?: string;
}

export type PeerCommand =
  /** All peers are listening: connect to them. */
  | { readonly do: 'meet' }
  /** At this time the seed announces the file, and receivers start to download. */
  | { readonly do: 'go'; readonly at: number }
  | { readonly do: 'stats' }
  /** End immediately, without notifying other peers. */
  | { readonly do: 'leave' };

export type PeerEvent =
  /** It is listening. The seed has created the file and reports its identifier. */
  | { readonly event: 'up'; readonly version?: string }
  /** It is connected to all peers. */
  | { readonly event: 'ready' }
  /** It has the complete file. Time since `go`, ms */
  | { readonly event: 'done'; readonly ms: number }
  | ({ readonly event: 'stats' } & PeerStats)
  | { readonly event: 'failed'; readonly why: string };

/** Counted from the start of the process. */
export interface PeerStats extends BlockStats {
  /** User and system time. */
  readonly cpuMs: number;
  /** Current resident memory, and the peak since `go` or since the start. */
  readonly rssMb: number;
  readonly maxRssMb: number;
  /** Delay of the event loop since `go`; null if the program has none. */
  readonly loopMs: { readonly p50: number; readonly p99: number; readonly max: number } | null;
}

/** Transferred payload in bytes. */
export interface BlockStats {
  readonly bytesIn: number;
  readonly bytesOut: number;
  /** The part of `bytesIn` that was duplicate or wrong. */
  readonly wastedBytes: number;
}
