import { once } from 'node:events';
import { createServer, type IncomingMessage, request } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { type Evidence, evidenceOf, type SignedVote, signedVoteSchema } from '../../../src/network/trust/index.ts';

/** Everything that signers have signed, as somebody would keep it who hears all votes and wants the reward for a slash. */
export class Signatures {
  readonly votes: SignedVote[] = [];
  /** The last consent that came through each socket. */
  readonly consents = new Map<string, Uint8Array>();

  /** Listens on `socket`, passes requests on to a signer, and keeps the signatures. */
  async listen(socket: string, signer: string): Promise<AsyncDisposable> {
    const server = createServer((asked, reply) => {
      this.#forward(asked, socket, signer).then(
        ({ status, body }) => reply.writeHead(status, { 'content-type': 'application/json' }).end(body),
        () => reply.destroy(), // the signer is not running
      );
    });
    await once(server.listen(socket), 'listening');
    return {
      [Symbol.asyncDispose]: async () => {
        server.closeAllConnections();
        await server[Symbol.asyncDispose]();
      },
    };
  }

  of(stakeKey: string): readonly SignedVote[] {
    return this.votes.filter(({ vote }) => vote.voter === stakeKey);
  }

  /** One proof for each height at which a key has signed two versions. */
  conflicts(): readonly Evidence[] {
    const heights = Map.groupBy(this.votes, ({ vote }) => [vote.voter, vote.network, vote.model, vote.age].join());
    return [...heights.values()].flatMap(([first, ...later]) => {
      const other = later.find(({ vote }) => vote.version !== first?.vote.version);
      return (first && other && evidenceOf(first, other)) ?? [];
    });
  }

  async #forward(asked: IncomingMessage, socket: string, signer: string): Promise<{ status: number; body: Buffer }> {
    const { method, url: path, headers } = asked;
    const sent = await buffer(asked);
    const forwarded = request({ socketPath: signer, agent: false, method, path, headers }).end(sent);
    const [answer] = (await once(forwarded, 'response')) as [IncomingMessage];
    const [status, body] = [answer.statusCode ?? 500, await buffer(answer)];
    if (status !== 200 || method !== 'POST') return { status, body };
    const signature = new Uint8Array(Buffer.from(JSON.parse(body.toString()).signature, 'hex'));
    if (path === '/v1/consent') this.consents.set(socket, signature);
    else {
      const { unsureUpTo: _, ...vote } = JSON.parse(sent.toString());
      this.votes.push(signedVoteSchema.parse({ vote: { v: 'set' in vote ? 2 : 1, ...vote }, signature }));
    }
    return { status, body };
  }
}
