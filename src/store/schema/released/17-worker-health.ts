/** Lets each process record what its own health check says. */
export const workerHealth: string = `
alter table inbox.worker add column failing boolean, add column failures integer;
comment on column inbox.worker.failing is 'Whether health() of the process says failing. Null: a relay, or a release before 0.4.0.';
comment on column inbox.worker.failures is 'How many recent failures the process has taken into account for that.';
`;
