// Converts the options that select an event's subscribers by attribute.
'use strict';
const { text } = require('./errors');

/** @import { Attributes, Kwargs, PublishOptions } from '..' */

const ATTRIBUTE_OPTIONS = /** @type {const} */ (['eligibleAttributes', 'excludeAttributes']);

/**
 * Reports whether an option of publish is left out. It throws for an eligible option that is null or undefined: the program has probably
 * failed to look up the audience, and the event would reach everybody.
 * @param {PublishOptions} options
 * @param {keyof PublishOptions} option
 */
function isOmitted(options, option) {
  const value = options[option];
  if (value !== undefined && value !== null) return false;
  if (option in options && option.startsWith('eligible')) {
    throw new TypeError(`${option}: ${value} is not an audience; omit the option to reach everybody`);
  }
  return true;
}

/**
 * Returns NAME for a PUBLISH option eligible_NAME or exclude_NAME that selects subscribers by attribute, or else undefined.
 * @param {string} option
 */
function attributeIn(option) {
  const name = /^(?:eligible|exclude)_(.+)$/.exec(option)?.[1];
  return name === 'authid' || name === 'authrole' || option === 'exclude_me' ? undefined : name;
}

/**
 * Returns the options of PUBLISH for eligibleAttributes and excludeAttributes.
 * @param {PublishOptions} options
 */
function toAttributeOptions(options) {
  /** @type {Record<string, unknown>} */
  const converted = {};
  for (const option of ATTRIBUTE_OPTIONS) {
    if (isOmitted(options, option)) continue;
    const given = options[option];
    if (typeof given !== 'object' || given === null || Array.isArray(given) || Object.keys(given).length === 0) {
      throw new TypeError(`${option}: ${text(given)} is not an object such as {tenant: ["acme"]}`);
    }
    const prefix = option.replace('Attributes', '_');
    for (const [name, values] of Object.entries(given)) {
      if (!attributeIn(prefix + name)) throw new TypeError(`${option}: ${JSON.stringify(name)} is not the name of an attribute`);
      if (!Array.isArray(values) || [...values].some((value) => typeof value !== 'string')) {
        throw new TypeError(`${option}.${name}: ${text(values)} is not an array of strings`);
      }
      converted[prefix + name] = [...values];
      // An empty list must reach no subscriber, but routers ignore it if the realm does not declare the attribute. An empty eligible_authid
      // always applies.
      if (option === 'eligibleAttributes' && values.length === 0) converted.eligible_authid = [];
    }
  }
  return converted;
}

/**
 * Reports whether the options of PUBLISH admit a subscriber's attributes.
 * @param {Kwargs} options
 * @param {Attributes} attributes
 */
function admitsAttributes(options, attributes) {
  return Object.entries(options).every(([option, values]) => {
    const name = attributeIn(option);
    return !name || values.includes(attributes[name]) === option.startsWith('eligible');
  });
}

module.exports = { ATTRIBUTE_OPTIONS, admitsAttributes, attributeIn, isOmitted, toAttributeOptions };
