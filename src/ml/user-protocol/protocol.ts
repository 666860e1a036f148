import { z } from 'zod';
import { Layers, ModelSpec } from '../../api/index.ts';
import { bytesUpTo, decodeChecked, encodeChecked } from '../../lib/codec/index.ts';
import { count, uidText } from '../../network/membership/index.ts';
import { bytesCodec, declareProtocol, only } from '../../network/protocol/index.ts';
import { encodingSchema, tableSchema } from '../data/index.ts';

/** The protocol between users and validators: one request, one response. */
export const USER_PROTOCOL = '/murmuration/user/1.0.0';

const mib = 1024 * 1024;
const kib = 1024;

/** Maximum size of a request. It is read into memory before the quota of its sender is checked. */
export const MAX_USER_REQUEST_BYTES = 4 * mib;
/** Maximum size of a sealed box or compressed model in a request. */
export const MAX_USER_PAYLOAD_BYTES = MAX_USER_REQUEST_BYTES - 4 * kib;
/** Maximum size of a response: an offer can have a scaling for each column, and `weights` is a compressed model. */
export const MAX_USER_REPLY_BYTES = 4 * mib + 4 * kib;

const v = z.literal(1);
/** Bytes of an X25519 public key. */
export const SEAL_KEY_BYTES = 32;

const bytesOf = (length: number) =>
  z.custom<Uint8Array>(
    (value) => value instanceof Uint8Array && value.byteLength === length,
    `is not a byte string of ${length} bytes`,
  );

/** A sealed box: HPKE's encapsulated key and ciphertext. */
export const sealedShape = z.strictObject({
  enc: bytesOf(SEAL_KEY_BYTES),
  ct: bytesUpTo(MAX_USER_PAYLOAD_BYTES),
});
export type Sealed = z.output<typeof sealedShape>;

const question = z.discriminatedUnion('k', [
  z.strictObject({ v, k: z.literal('offer'), model: uidText }),
  /** Older validators refuse it as malformed. */
  z.strictObject({ v, k: z.literal('schema'), model: uidText }),
  z.strictObject({ v, k: z.literal('data'), model: uidText, sealed: sealedShape }),
  z.strictObject({ v, k: z.literal('model'), model: uidText, frame: bytesUpTo(MAX_USER_PAYLOAD_BYTES) }),
  z.strictObject({ v, k: z.literal('weights'), model: uidText }),
  z.strictObject({ v, k: z.literal('forget'), model: uidText }),
]);
/** A request of a user. */
export type UserQuestion = z.output<typeof question>;

const finite = z.number().refine(Number.isFinite, 'is not a finite number');
const columns = z.int().min(1).max(1_000_000);
const offer = z.strictObject({
  v,
  /** X25519 public key that data are sealed to, and the validator's signature over it (see `signSealKey`). */
  sealKey: bytesOf(SEAL_KEY_BYTES),
  signature: bytesOf(64),
  /** Age of its model: the number of updates. */
  age: count,
  accuracy: finite.min(0).max(1).nullable(),
  /** Features of a row, each scaled as `(x - offset) * factor`; labels are 0 to classes - 1. */
  columns,
  /** Shape of a row, if it is not flat: [28, 28, 1]. */
  shape: z.array(columns).max(4).optional(),
  /** The layers, if the Model's architecture is `from`. */
  layers: Layers.optional(),
  /** Instead of `layers`, if that is a pulled version of a preset or a Keras model. */
  architecture: ModelSpec.shape.architecture.unwrap().optional(),
  /** 0 for regression. */
  classes: z.union([z.literal(0), z.int().min(2).max(65_536)]),
  /** For regression: the model learns `(label - offset) * factor`. */
  targetScaling: z.strictObject({ offset: finite, factor: finite.positive() }).optional(),
  scaling: z.union([
    z.strictObject({ factor: finite }),
    z.strictObject({ factor: z.array(finite).max(1_000_000), offset: z.array(finite).max(1_000_000) }),
  ]),
  /** For preset tabular. */
  encoding: encodingSchema.optional(),
  /** This user's remaining row quota, and the number of its rows that the validator already holds. */
  rowsFree: count,
  rowsHeld: count,
  /** Rows are deleted after this time at the latest. Seconds. */
  retainSeconds: count,
});
/** What a validator offers a user. */
export type UserOffer = z.output<typeof offer>;

const described = z.strictObject({
  v,
  /** Absent where columns and classes are numbers in their order. */
  schema: tableSchema.optional(),
});

const taken = z.strictObject({ v, rows: count, until: count });
/** The response to `data`: the number of rows that are kept, and until when (unix seconds). */
export type DataTaken = z.output<typeof taken>;

const merged = z.strictObject({ v, age: count, accepted: z.boolean(), reason: z.string().max(300).optional() });
/** The response to `model`: whether it was merged. */
export type ModelTaken = z.output<typeof merged>;

const weights = z.strictObject({ v, frame: bytesUpTo(MAX_USER_REPLY_BYTES) });
const forgotten = z.strictObject({ v, rows: count });

const requestLimit = { what: "a user's question", maxBytes: MAX_USER_REQUEST_BYTES };
const responseLimit = { what: "an answer to a user's question", maxBytes: MAX_USER_REPLY_BYTES };
const codec = <S extends z.ZodType>(shape: S, limit: typeof requestLimit) => ({
  /** @throws MalformedError */
  encode: (value: z.input<S>): Uint8Array => encodeChecked(value, shape, limit),
  /** @throws MalformedError */
  decode: (bytes: Uint8Array): z.output<S> => decodeChecked(bytes, shape, limit),
});

export const userQuestion = codec(question, requestLimit);
/** Response codecs, by kind of request. */
export const userAnswer = {
  offer: codec(offer, responseLimit),
  schema: codec(described, responseLimit),
  data: codec(taken, responseLimit),
  model: codec(merged, responseLimit),
  weights: codec(weights, responseLimit),
  forget: codec(forgotten, responseLimit),
} as const;

/** The declaration of {@link USER_PROTOCOL}. The kind of the question decides which codec of {@link userAnswer} the reply has. */
export const USER_REQUEST_PROTOCOL = declareProtocol<UserQuestion, Uint8Array>({
  id: USER_PROTOCOL,
  callers: only(['user'], 'only users that the charter names may send this'),
  request: { ...userQuestion, maxBytes: MAX_USER_REQUEST_BYTES },
  reply: bytesCodec(MAX_USER_REPLY_BYTES),
  timeoutMs: 30_000,
  waitMs: 20_000,
  maxConcurrentPerPeer: 2,
});
