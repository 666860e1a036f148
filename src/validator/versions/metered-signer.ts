import {
  SignerClient,
  type SignerClientOptions,
  SignerRefusedError,
  SignerUnavailableError,
} from '../../network/trust/index.ts';

/** A {@link SignerClient} that reports how each request for a signature ended: `signed`, or the code of the refusal. */
export class MeteredSigner extends SignerClient {
  readonly #onAnswer: (outcome: string) => void;

  constructor(options: SignerClientOptions, onAnswer: (outcome: string) => void) {
    super(options);
    this.#onAnswer = onAnswer;
  }

  override async sign(...request: Parameters<SignerClient['sign']>): Promise<Uint8Array> {
    try {
      const signature = await super.sign(...request);
      this.#onAnswer('signed');
      return signature;
    } catch (error) {
      if (error instanceof SignerRefusedError || error instanceof SignerUnavailableError) this.#onAnswer(error.code);
      throw error;
    }
  }
}
