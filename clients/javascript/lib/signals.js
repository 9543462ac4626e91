// Reads an AbortSignal. Those of React Native have neither a reason nor throwIfAborted.
'use strict';

/**
 * Returns what an aborted signal makes an operation throw.
 * @param {AbortSignal | undefined} signal
 * @returns {unknown}
 */
function abortReason(signal) {
  if (signal?.reason !== undefined) return signal.reason;
  return Object.assign(new Error('the operation was aborted'), { name: 'AbortError' });
}

/** @param {AbortSignal | undefined} signal */
function throwIfAborted(signal) {
  if (signal?.aborted) throw abortReason(signal);
}

module.exports = { abortReason, throwIfAborted };
