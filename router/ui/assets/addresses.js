// The addresses of the views.

/** @param {Key} procedure */
export const procedureAddress = ({ realm, match, uri }) => `#/procedure/${encodeURIComponent(realm)}/${match}/${encodeURIComponent(uri)}`;

/** @param {string} service */
export const serviceAddress = (service) => `#/service/${encodeURIComponent(service)}`;

/** @param {Subject} subject */
export function subjectAddress({ service, realm = "", match = "exact", uri = "" }) {
  return service ? serviceAddress(service) : procedureAddress({ realm, match, uri });
}

/**
 * subjectKey identifies a service, or a declared procedure outside of services.
 * @param {Subject} subject
 */
export const subjectKey = ({ service, realm, match, uri = "" }) => service ?? `${realm}\n${match}\n${uri}`;
