import { type SafeText, withoutData } from './safe-text.ts';

/** Why a dataset cannot be used. Part of the API: shown as the reason of a condition. */
export type DataReason =
  | 'DataUnreachable'
  | 'DataDigestMismatch'
  | 'DataChanged'
  | 'DataMalformed'
  | 'DataTruncated'
  | 'DataShapeMismatch'
  | 'DataFormatUnknown'
  | 'LabelOutOfRange'
  | 'DataTooLarge';

/** The data of a model cannot be used with its spec; `message` says why and what to do. */
export class DataError extends Error {
  override readonly name = 'DataError';
  readonly reason: DataReason;
  declare readonly message: SafeText;

  constructor(reason: DataReason, message: SafeText, options?: ErrorOptions) {
    super(message, options && { cause: withoutData(options.cause) });
    this.reason = reason;
  }
}

/** A table is empty. That is allowed if it is one of several parts. */
export class NoRowsError extends DataError {
  constructor(message: SafeText) {
    super('DataMalformed', message);
  }
}

/** A column of a table has the files of images, and so is read in another way. */
export class ImageColumnError extends DataError {
  readonly column: string;

  constructor(column: string, message: SafeText) {
    super('DataMalformed', message);
    this.column = column;
  }
}

/** The architecture or learning settings of a model cannot be used; `message` says why and what to do. */
export class ModelError extends Error {
  override readonly name = 'ModelError';
  readonly reason = 'ModelInvalid';
}

/** For refusals that a client can react to. Part of the API: the `code` of an error on OpenAI's routes. */
export type BadInputCode = 'no_chat_template' | 'context_length_exceeded';

/** The caller gave rows of the wrong shape or kind (HTTP 400, not 500). */
export class BadInputError extends Error {
  override readonly name = 'BadInputError';
  readonly reason = 'BadInput';
  readonly code: BadInputCode | undefined;

  constructor(message: string, options?: ErrorOptions & { readonly code?: BadInputCode | undefined }) {
    super(message, options);
    this.code = options?.code;
  }
}
