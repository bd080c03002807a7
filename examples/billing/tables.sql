create table invoice (id text primary key, email text not null, cents int not null, paid int not null default 0);
