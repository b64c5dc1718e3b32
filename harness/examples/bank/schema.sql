create table accounts (id int primary key, balance int not null);
insert into accounts values (1, 100);
