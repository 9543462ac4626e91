// Writes the messages of a WebSocket client (RFC 6455, section 5.2).
//
// The library ws allocates a buffer for each message, and masks it byte by byte. That costs a quarter of a call with records, and more than
// all the rest of a call with binary data. It still does the handshake, reads all frames, and writes the control frames.
'use strict';
const { randomFillSync } = require('node:crypto');

/** @import { Encoded } from '../serializer' */

// The first byte of a message's only frame.
const TEXT = 0x81;
const BINARY = 0x82;
// The second byte has this flag, and either the length or one of two markers for a longer field.
const MASKED = 0x80;
const LENGTH_16 = 126;
const LENGTH_64 = 127;
const MAX_HEADER_SIZE = 14;
const MIN_BUFFER_SIZE = 64 << 10;

const masks = new Int32Array(2048);
let usedMasks = masks.length;

function nextMask() {
  if (usedMasks === masks.length) {
    randomFillSync(masks);
    usedMasks = 0;
  }
  return masks[usedMasks++];
}

/** The memory for frames. */
class FrameBuffer {
  /** @param {number} size */
  constructor(size) {
    this.bytes = Buffer.allocUnsafeSlow(size);
    this.view = new DataView(this.bytes.buffer, this.bytes.byteOffset, size);
  }

  /**
   * Writes a frame, and returns the offset of its end.
   * @param {number} at
   * @param {Encoded} message
   * @param {number} size of message, in bytes
   */
  putFrame(at, message, size) {
    const { bytes, view } = this;
    bytes[at] = typeof message === 'string' ? TEXT : BINARY;
    const maskAt = this.#putLength(at + 1, size);
    const mask = nextMask();
    view.setInt32(maskAt, mask, true);
    const start = maskAt + 4;
    if (typeof message === 'string') {
      bytes.write(message, start);
    } else {
      let offset = start;
      for (const part of message) {
        bytes.set(part, offset);
        offset += part.length;
      }
    }
    const end = start + size;
    let i = start;
    for (; i + 4 <= end; i += 4) view.setInt32(i, view.getInt32(i, true) ^ mask, true);
    for (let j = 0; i + j < end; j++) bytes[i + j] ^= bytes[maskAt + j];
    return end;
  }

  /**
   * @param {number} at
   * @param {number} size
   */
  #putLength(at, size) {
    if (size < LENGTH_16) {
      this.bytes[at] = MASKED | size;
      return at + 1;
    }
    if (size < 2 ** 16) {
      this.bytes[at] = MASKED | LENGTH_16;
      this.view.setUint16(at + 1, size);
      return at + 3;
    }
    this.bytes[at] = MASKED | LENGTH_64;
    this.view.setBigUint64(at + 1, BigInt(size));
    return at + 9;
  }
}

/** Collects frames in one buffer, which it uses again when the stream has written them. */
class FrameWriter {
  #stream;
  /** The buffer while it has frames that the stream has not got yet. They lie between #start and #end. @type {FrameBuffer | undefined} */
  #filling;
  /** The latest buffer. An idle connection loses it to the garbage collector. @type {WeakRef<FrameBuffer> | undefined} */
  #latest;
  /** The stream may still read the bytes before this offset. */
  #start = 0;
  #end = 0;

  /** @param {import('node:stream').Writable} stream */
  constructor(stream) {
    this.#stream = stream;
  }

  /** The number of bytes that wait for flush. */
  get pending() {
    return this.#end - this.#start;
  }

  /**
   * Adds the frame of a message, and returns the message's size in bytes.
   * @param {Encoded} message
   */
  add(message) {
    const size = typeof message === 'string' ? Buffer.byteLength(message) : message.reduce((sum, part) => sum + part.length, 0);
    const room = MAX_HEADER_SIZE + size;
    if (this.#filling && this.#end + room > this.#filling.bytes.length) this.flush();
    this.#filling ??= this.#findRoom(room);
    this.#end = this.#filling.putFrame(this.#end, message, size);
    return size;
  }

  /** Passes the collected frames to the stream. */
  flush() {
    if (!this.#filling) return;
    const frames = this.#filling.bytes.subarray(this.#start, this.#end);
    this.#filling = undefined;
    this.#start = this.#end;
    if (this.#stream.writable) this.#stream.write(frames);
  }

  /**
   * Returns a buffer with size free bytes at #end.
   * @param {number} size
   */
  #findRoom(size) {
    let buffer = this.#latest?.deref();
    if (this.#stream.writableLength === 0) this.#end = 0;
    if (!buffer || this.#end + size > buffer.bytes.length) {
      buffer = new FrameBuffer(size + MIN_BUFFER_SIZE);
      this.#latest = new WeakRef(buffer);
      this.#end = 0;
    }
    this.#start = this.#end;
    return buffer;
  }
}

exports.FrameWriter = FrameWriter;
