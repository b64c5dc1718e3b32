create table items (owner varchar(20), n int, noise text, primary key (owner, n));
