create table accounts (id int primary key, balance int not null);
insert into accounts values (1, 100), (2, 100);
create table doctors (name text primary key, on_call boolean not null);
insert into doctors values ('ann', true), ('bob', true);
create table users (email text not null);
