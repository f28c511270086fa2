// Stands in for the app's database.

/** @typedef {{ user_id: string, name: string, team: string }} Person */

/** @type {Person[]} */
export const PEOPLE = [
  { user_id: "ana", name: "Ana Ruiz", team: "acme" },
  { user_id: "bruno", name: "Bruno Costa", team: "acme" },
  { user_id: "clara", name: "Clara Vidal", team: "acme" },
  { user_id: "claus", name: "Claus Berg", team: "globex" },
];

export const TASKS = [
  { id: "1", title: "Redesign the checkout", team: "acme" },
  { id: "2", title: "Renew the certificates", team: "acme" },
  { id: "3", title: "Plan the launch", team: "globex" },
];
