// How a protocol between peers is declared, and the client that follows from a declaration. The declarations themselves are in the
// modules that own their messages. The overlay serves them. It imports codec only. Other modules import this file only.
export * from './ask.ts';
export * from './callers.ts';
export * from './codecs.ts';
export * from './declaration.ts';
