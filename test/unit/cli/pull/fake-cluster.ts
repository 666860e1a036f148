import type { Io } from '../../../../src/cli/io.ts';
import { run } from '../../../../src/cli/run.ts';
import { FakeApiServer } from '../../client/fake-api-server.ts';
import { fakeIo } from '../fake-io.ts';

/** Runs a command against a server, as `murmur` does. */
export async function murmurAt(
  { env, folder, io: change }: FakeApiServer & { io?: Partial<Io> },
  ...words: readonly string[]
) {
  const io = fakeIo({ env, folder, now: Date.now, ...change });
  const code = await run(words, io);
  return { code, out: io.written.out(), err: io.written.err() };
}

/** A fake API server, with the command line. */
export class FakeCluster extends FakeApiServer {
  /** What of the world commands are given, where it is not the usual. */
  io: Partial<Io> = {};

  murmur(...words: readonly string[]) {
    return murmurAt(this, ...words);
  }
}
