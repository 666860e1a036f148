/** A batch ends at one of these limits, so that other requests get their turn. */
const MAX_BATCH_INPUTS = 128;
const MAX_BATCH_TOKENS = 2048;

interface Request {
  readonly encoder: unknown;
  readonly adapter: unknown;
  readonly inputs: readonly { readonly length: number }[];
}

/** Batches the requests for the same encoder and adapter. Each has an equal share, so a small one does not wait for a large one. */
export class EncoderScheduler<T extends Request> {
  /** The indexes of the inputs that are left. The first request chooses the encoder of the next batch. */
  readonly #left = new Map<T, number[]>();

  get requests(): readonly T[] {
    return [...this.#left.keys()];
  }

  add(request: T): void {
    const { inputs } = request;
    // A batch of similar lengths needs little padding.
    const byLength = [...inputs.keys()].sort((a, b) => (inputs[a]?.length ?? 0) - (inputs[b]?.length ?? 0));
    this.#left.set(request, byLength);
  }

  remove(request: T): void {
    this.#left.delete(request);
  }

  /** Yields one input of each request in turn. @param size of the batch so far: tokens are known only once an input is prepared */
  *schedule(size: () => { readonly inputs: number; readonly tokens: number }): Iterable<[request: T, index: number]> {
    const [first] = this.#left.keys();
    const turns = this.requests.filter((one) => one.encoder === first?.encoder && one.adapter === first?.adapter);
    for (const request of turns) {
      const { inputs, tokens } = size();
      if (inputs >= MAX_BATCH_INPUTS || tokens >= MAX_BATCH_TOKENS) return;
      const index = this.#left.get(request)?.pop();
      if (index === undefined) continue;
      yield [request, index];
      turns.push(request);
    }
  }

  /** Call it for each request of a computed batch. One that has inputs left goes behind the others. */
  update(request: T): 'waiting' | 'finished' {
    const left = this.#left.get(request) ?? [];
    this.#left.delete(request);
    if (left.length === 0) return 'finished';
    this.#left.set(request, left);
    return 'waiting';
  }
}
