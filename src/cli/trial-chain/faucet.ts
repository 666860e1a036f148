/** Gas and test tokens, made with methods that only Anvil has. */
import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import { failed } from '../../client/errors.ts';
import { type Address, addressOfAccount, deployTestToken, toHex } from '../../market/chain/index.ts';
import type { Io } from '../io.ts';

/** Of ether and of the test token. */
export const DECIMALS = 18;
/** What an account is filled up to, in wei. */
export const GAS = 100n * 10n ** BigInt(DECIMALS);
const TIMEOUT_MS = 60_000;
/** The selector of `mint(address,uint256)`. */
const MINT = '0x40c10f19';

const answerSchema = z.object({ result: z.unknown().optional(), error: z.object({ message: z.string() }).optional() });
const receiptSchema = z.object({ status: z.string() }).nullable();
const quantity = (value: bigint): string => `0x${value.toString(16)}`;
const word = (value: bigint): string => value.toString(16).padStart(64, '0');

export class Faucet {
  readonly #rpc: string;
  readonly #io: Pick<Io, 'now' | 'wait' | 'signal'>;

  constructor(rpc: string, io: Pick<Io, 'now' | 'wait' | 'signal'>) {
    this.#rpc = rpc;
    this.#io = io;
  }

  async answers(): Promise<boolean> {
    return this.#ask('anvil_nodeInfo').then(
      () => true,
      () => false,
    );
  }

  async chainId(): Promise<number> {
    return Number(await this.#ask('eth_chainId'));
  }

  async hasContract(address: Address): Promise<boolean> {
    return (await this.#ask('eth_getCode', address, 'latest')) !== '0x';
  }

  async deployToken(): Promise<Address> {
    const account = randomBytes(32);
    await this.giveGas(addressOfAccount(account));
    return deployTestToken({ rpc: this.#rpc, account, signal: this.#io.signal });
  }

  async giveGas(account: Address): Promise<void> {
    const balance = BigInt(z.string().parse(await this.#ask('eth_getBalance', account, 'latest')));
    if (balance < GAS) await this.#ask('anvil_setBalance', account, quantity(GAS));
  }

  /** Resolves when the tokens are in a block. */
  async mint(token: Address, to: Address, amount: bigint): Promise<void> {
    // A sender of its own, so that calls at the same time share no nonce.
    const from = toHex(randomBytes(20));
    await this.giveGas(from);
    await this.#ask('anvil_impersonateAccount', from);
    const data = MINT + word(BigInt(to)) + word(amount);
    const hash = await this.#ask('eth_sendTransaction', { from, to: token, data });
    for (const end = this.#io.now() + TIMEOUT_MS; this.#io.now() < end; await this.#io.wait(200, this.#io.signal)) {
      const receipt = receiptSchema.parse(await this.#ask('eth_getTransactionReceipt', hash));
      if (receipt?.status === '0x1') return;
      if (receipt !== null) break;
    }
    throw failed(`The trial chain has not minted the tokens for ${to}.`, 'Run this again.');
  }

  async #ask(method: string, ...params: readonly unknown[]): Promise<unknown> {
    const response = await fetch(this.#rpc, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }),
      signal: AbortSignal.any([this.#io.signal, AbortSignal.timeout(TIMEOUT_MS)]),
    });
    const { result, error } = answerSchema.parse(await response.json());
    if (error !== undefined) throw failed(`The trial chain has refused ${method}: ${error.message}`);
    return result;
  }
}
