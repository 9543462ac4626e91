// Reads an AbortSignal. Those of React Native have neither a reason nor throwIfAborted.
'use strict';

/**
 * Returns the signal's reason, or an AbortError if it has none.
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
