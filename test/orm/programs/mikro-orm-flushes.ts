import { UnitOfWork, type EntityManager } from "@mikro-orm/postgresql";

/** The flushes of each unit of work that have not settled. MikroORM's own queue is private. */
const openFlushes = new WeakMap<UnitOfWork, Set<{ isBehindFailure: boolean }>>();

const { commit } = UnitOfWork.prototype;

function notedCommit(this: UnitOfWork): Promise<void> {
  const open = openFlushes.getOrInsert(this, new Set());
  const flush = { isBehindFailure: false };
  open.add(flush);
  const committing = commit.call(this);
  committing.then(
    () => open.delete(flush),
    () => {
      open.delete(flush);
      for (const other of open) other.isBehindFailure = true;
    },
  );
  return committing;
}

/** Notes all flushes from now on, and returns MikroORM's `Client.watchFlush`. */
export function watchFlushes(): (em: EntityManager) => () => boolean {
  UnitOfWork.prototype.commit = notedCommit;
  return (em) => {
    const unit = em.getUnitOfWork();
    return () => [...(openFlushes.get(unit) ?? [])].some(({ isBehindFailure }) => isBehindFailure);
  };
}
