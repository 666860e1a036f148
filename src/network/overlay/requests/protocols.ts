import type { Connection, Libp2p, StreamHandler } from '@libp2p/interface';
import { shortErrorMessage } from '../../../lib/base/index.ts';
import type { HandleOptions, PeerLinks, StreamedHandler, StreamedOptions } from '../types.ts';
import { answerStreams, maxStreams, Responder } from './answer.ts';
import { answerStreamed } from './streamed.ts';

/** Open requests of one protocol that we may have to one peer. */
const MAX_REQUESTS_PER_PEER = 256;
/** Streamed replies of one protocol that one peer may get at once. */
const MAX_STREAMED_PER_PEER = 128;

export type Answer = (request: Uint8Array, connection: Connection, signal: AbortSignal) => Promise<Uint8Array>;

interface Served {
  readonly handler: StreamHandler;
  readonly maxInboundStreams: number;
}

/** The protocols that this peer answers. They are registered again when the node is restarted. */
export class Protocols {
  readonly #options: PeerLinks;
  readonly #served = new Map<string, Served>();
  #node: Libp2p | undefined;

  constructor(options: PeerLinks) {
    this.#options = options;
  }

  /** @returns the object that answers requests, for those that do not come over libp2p streams */
  add(protocol: string, options: HandleOptions, answer: Answer): Responder {
    const answers = new Responder({ ...this.#options, protocol, options });
    this.#serve(protocol, { handler: answerStreams(answers, options, answer), maxInboundStreams: maxStreams(options) });
    return answers;
  }

  addStreamed(protocol: string, options: StreamedOptions, handler: StreamedHandler): void {
    this.#serve(protocol, {
      handler: answerStreamed(this.#options, options, handler),
      maxInboundStreams: MAX_STREAMED_PER_PEER,
    });
  }

  /** Call it before the node starts. */
  async attach(node: Libp2p): Promise<void> {
    this.#node = node;
    for (const [protocol, served] of this.#served) await this.#register(node, protocol, served);
  }

  detach(): void {
    this.#node = undefined;
  }

  #serve(protocol: string, served: Served): void {
    if (this.#served.has(protocol)) throw new Error(`${protocol} is already served`);
    this.#served.set(protocol, served);
    if (this.#node !== undefined) {
      this.#register(this.#node, protocol, served).catch((error: unknown) => {
        this.#options.log.error({ protocol, reason: shortErrorMessage(error) }, 'could not register a protocol');
      });
    }
  }

  async #register(node: Libp2p, protocol: string, { handler, maxInboundStreams }: Served): Promise<void> {
    await node.handle(protocol, handler, { maxInboundStreams, maxOutboundStreams: MAX_REQUESTS_PER_PEER });
  }
}
