alter table inbox.schedule add column if not exists last_digest uuid;
alter table inbox.decision drop constraint decision_kind;
alter table inbox.decision add constraint decision_kind
  check (kind in ('retry', 'apply', 'repair', 'discard', 'purge', 'window', 'erase', 'retire', 'retire-source', 'pause', 'resume', 'cancel',
                  'pause-route', 'resume-route', 'pause-destination', 'resume-destination', 'resend', 'give-up', 'settle', 'end-schedule'));
