/** Describes a served kind: schema, columns, defaults and validation. Used for built-in kinds and custom resources. */

import type { Cause } from './cause.ts';
import type { Fields, KubeObject } from './json.ts';

/** An OpenAPI v3 schema with the Kubernetes extensions for merging lists and maps. */
export interface Schema {
  readonly description?: string;
  readonly type?: 'object' | 'array' | 'string' | 'integer' | 'number' | 'boolean';
  readonly format?: string;
  readonly nullable?: boolean;
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  readonly pattern?: string;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly minProperties?: number;
  readonly maxProperties?: number;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly 'x-kubernetes-list-type'?: 'atomic' | 'set' | 'map';
  readonly 'x-kubernetes-list-map-keys'?: readonly string[];
  readonly 'x-kubernetes-map-type'?: 'granular' | 'atomic';
  readonly 'x-kubernetes-patch-strategy'?: string;
  readonly 'x-kubernetes-patch-merge-key'?: string;
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
  readonly 'x-kubernetes-int-or-string'?: boolean;
  readonly 'x-kubernetes-embedded-resource'?: boolean;
  /** Rules in the Common Expression Language. Those of Murmuration kinds are checked in TypeScript, others are ignored. */
  readonly 'x-kubernetes-validations'?: readonly { readonly rule?: string; readonly message?: string }[];
  /**
   * For whole objects of built-in kinds: fields that exist before any is set, such as an empty `spec`. The creator of
   * an object does not own them.
   */
  readonly blank?: Fields;
  /** For fields of built-in kinds: not stored if false, 0 or an empty string. */
  readonly omitsZero?: boolean;
}

/** A column of `kubectl get`. Columns with priority 1 are shown with `-o wide` only. */
export interface Column {
  readonly name: string;
  readonly type: string;
  readonly format?: string;
  readonly description?: string;
  readonly priority?: number;
  /** Returns the value of the cell. `now` is in Unix ms, for ages. */
  readonly cell: (object: KubeObject, now: number) => unknown;
}

/** Paths of the fields for `kubectl scale`, such as `.spec.replicas`. */
export interface Scale {
  readonly specReplicasPath: string;
  readonly statusReplicasPath: string;
  readonly labelSelectorPath?: string;
}

export const ALL_VERBS: readonly string[] = [
  'create',
  'delete',
  'deletecollection',
  'get',
  'list',
  'patch',
  'update',
  'watch',
];

export interface Resource {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly plural: string;
  readonly singular: string;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
  /** Schema of the whole object including `metadata`, with all references resolved. */
  readonly schema: Schema;
  readonly columns: readonly Column[];
  readonly hasStatus: boolean;
  readonly scale?: Scale;
  /** Fills in defaults that depend on other fields, after those of the schema. */
  readonly complete?: (object: KubeObject, before: KubeObject | undefined) => KubeObject;
  /** Adds fields to a new object after field ownership was recorded, so that they have no owner. */
  readonly admit?: (object: KubeObject) => KubeObject;
  /** Warnings about a valid object, sent in `Warning` headers. */
  readonly warn?: (object: KubeObject) => readonly string[];
  /** Validates an object that matches the schema. `before` is set for updates. */
  readonly check?: (object: KubeObject, before: KubeObject | undefined) => readonly Cause[];
  /** Fields for `fieldSelector`, besides metadata.name and metadata.namespace. */
  readonly selectable?: readonly string[];
  /**
   * Another resource with the same objects in another format, such as events in two API groups. The objects are stored
   * in the format of that resource.
   */
  readonly storedAs?: {
    readonly group: string;
    readonly version: string;
    readonly plural: string;
    readonly store: (object: Fields) => Fields;
    readonly show: (object: Fields) => Fields;
  };
}

/** `group/version`, or `version` for the core group. */
export const apiVersionOf = ({ group, version }: Pick<Resource, 'group' | 'version'>): string =>
  group === '' ? version : `${group}/${version}`;

/** `pods` or `models.murmuration.dev`, as in messages of Kubernetes. */
export const resourceText = ({ group, plural }: Pick<Resource, 'group' | 'plural'>): string =>
  group === '' ? plural : `${plural}.${group}`;

/** All served kinds, including those of current CustomResourceDefinitions. */
export interface Resources {
  readonly all: readonly Resource[];
  find(group: string, version: string, plural: string): Resource | undefined;
  /** Finds a resource by `apiVersion` and `kind`. */
  ofKind(apiVersion: string, kind: string): Resource | undefined;
}
