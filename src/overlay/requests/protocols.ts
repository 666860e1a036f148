import type { Connection, Libp2p } from '@libp2p/interface';
import { shortErrorMessage } from '../../base/index.ts';
import type { HandleOptions, PeerLinks } from '../types.ts';
import { answerStreams, maxStreams, Responder } from './answer.ts';

/** Open requests of one protocol that we may have to one peer. */
const MAX_REQUESTS_PER_PEER = 256;

export type Answer = (request: Uint8Array, connection: Connection, signal: AbortSignal) => Promise<Uint8Array>;

interface Served {
  readonly options: HandleOptions;
  readonly answer: Answer;
  readonly answers: Responder;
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
    if (this.#served.has(protocol)) throw new Error(`${protocol} is already served`);
    const served = { options, answer, answers: new Responder({ ...this.#options, protocol, options }) };
    this.#served.set(protocol, served);
    if (this.#node !== undefined) {
      this.#register(this.#node, protocol, served).catch((error: unknown) => {
        this.#options.log.error({ protocol, reason: shortErrorMessage(error) }, 'could not register a protocol');
      });
    }
    return served.answers;
  }

  /** Call it before the node starts. */
  async attach(node: Libp2p): Promise<void> {
    this.#node = node;
    for (const [protocol, served] of this.#served) await this.#register(node, protocol, served);
  }

  detach(): void {
    this.#node = undefined;
  }

  async #register(node: Libp2p, protocol: string, { options, answer, answers }: Served): Promise<void> {
    await node.handle(protocol, answerStreams(answers, options, answer), {
      maxInboundStreams: maxStreams(options),
      maxOutboundStreams: MAX_REQUESTS_PER_PEER,
    });
  }
}
