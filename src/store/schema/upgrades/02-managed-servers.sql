alter table inbox.attempt replica identity full;
