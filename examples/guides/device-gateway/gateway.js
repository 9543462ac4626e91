// Registers a procedure for each device that is attached to this gateway.
'use strict';
const { Service, register } = require('wamp-service');

const service = new Service();
/** @type {Map<string, import('wamp-service').Registration>} */
const devices = new Map();

/** @param {string} device */
function attach(device) {
  if (!devices.has(device)) {
    const read = () => `${device} at ${service.instance}`;
    devices.set(device, register(service, `device.${device}.read`, read));
  }
}

/** @param {string} device */
function detach(device) {
  devices.get(device)?.unregister();
  devices.delete(device);
}

// A real gateway calls these functions when it discovers or loses a device.
service.procedure(`gateway.${service.instance}.attach`, ([device]) => attach(device));
service.procedure(`gateway.${service.instance}.detach`, ([device]) => detach(device));

service.run();
