/**
 * Returns the memory of an array at once. All views of its buffer become empty. The garbage collector would let hundreds of megabytes
 * wait, and then mark the whole heap to find them.
 */
export function free({ buffer }: ArrayBufferView): void {
  if (buffer instanceof ArrayBuffer && !buffer.detached) buffer.transfer(0);
}
