-- What the login $1 may do in this database, and the login $2 may not. Any login can read these catalogs.
WITH settings AS (
  SELECT DISTINCT ON (1, 2) r.oid AS login, split_part(setting, '=', 1) AS name, substr(setting, strpos(setting, '=') + 1) AS value
  FROM pg_roles r
  JOIN pg_db_role_setting s ON s.setrole IN (r.oid, 0)
    AND s.setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())),
  unnest(s.setconfig) setting
  WHERE r.rolname IN ($1, $2)
  ORDER BY 1, 2, s.setrole <> 0 DESC, s.setdatabase <> 0 DESC
), logins AS (
  -- A session has the privileges of the role in its "role" setting, if the login is a member of that role.
  SELECT r.rolname, r.oid AS login,
    coalesce((SELECT e.oid FROM settings s JOIN pg_roles e ON e.rolname = s.value
      WHERE s.login = r.oid AND s.name = 'role' AND pg_has_role(r.oid, e.oid, 'MEMBER')), r.oid) AS actor,
    (SELECT value FROM settings s WHERE s.login = r.oid AND s.name = 'search_path') AS search_path
  FROM pg_roles r WHERE r.rolname IN ($1, $2)
), pair AS (
  SELECT o.login AS old_login, o.actor AS old_actor, o.search_path AS old_path,
    n.login AS new_login, n.actor AS new_actor, n.search_path AS new_path
  FROM logins o, logins n WHERE o.rolname = $1 AND n.rolname = $2
), differing AS (
  -- Logins that act as one role need no comparison of each object.
  SELECT * FROM pair WHERE old_actor <> new_actor
), schemas AS (
  SELECT oid, nspname, nspowner FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'
), relations AS (
  SELECT c.oid, relkind, relowner, format('%I.%I', nspname, relname) AS name
  FROM pg_class c JOIN schemas s ON s.oid = relnamespace WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
), functions AS (
  SELECT p.oid, proowner, format('the function %I.%I', nspname, proname) AS name FROM pg_proc p JOIN schemas s ON s.oid = pronamespace
), owned (name, owner) AS (
  SELECT name, relowner FROM relations
  UNION ALL SELECT name, proowner FROM functions
  UNION ALL SELECT format('the schema %I', nspname), nspowner FROM schemas
  UNION ALL SELECT format('the type %I.%I', nspname, typname), typowner
    FROM pg_type JOIN schemas s ON s.oid = typnamespace WHERE typtype IN ('e', 'd', 'r')
  UNION ALL SELECT format('the database %I', datname), datdba FROM pg_database
), missing (name, privilege) AS (
  SELECT name, 'ownership' FROM differing, owned
  WHERE pg_has_role(old_actor, owner, 'USAGE') AND NOT pg_has_role(new_actor, owner, 'USAGE')
  UNION ALL
  SELECT name, p FROM differing, relations, unnest('{SELECT,INSERT,UPDATE,DELETE,TRUNCATE,REFERENCES,TRIGGER}'::text[]) p
  WHERE has_table_privilege(old_actor, oid, p) AND NOT has_table_privilege(new_actor, oid, p)
  UNION ALL
  SELECT name, 'USAGE' FROM differing, relations
  WHERE CASE relkind WHEN 'S' THEN has_sequence_privilege(old_actor, oid, 'USAGE') AND NOT has_sequence_privilege(new_actor, oid, 'USAGE') END
  UNION ALL
  SELECT format('the column %s.%I', name, attname), p
  FROM differing, relations r JOIN pg_attribute ON attrelid = r.oid AND attacl IS NOT NULL, unnest('{SELECT,INSERT,UPDATE,REFERENCES}'::text[]) p
  WHERE has_column_privilege(old_actor, attrelid, attnum, p) AND NOT has_column_privilege(new_actor, attrelid, attnum, p)
  UNION ALL
  SELECT name, 'EXECUTE' FROM differing, functions
  WHERE has_function_privilege(old_actor, oid, 'EXECUTE') AND NOT has_function_privilege(new_actor, oid, 'EXECUTE')
  UNION ALL
  SELECT format('the schema %I', nspname), p FROM differing, schemas, unnest('{USAGE,CREATE}'::text[]) p
  WHERE has_schema_privilege(old_actor, oid, p) AND NOT has_schema_privilege(new_actor, oid, p)
  UNION ALL
  SELECT format('the database %I', datname), p FROM differing, pg_database, unnest('{CREATE,TEMPORARY}'::text[]) p
  WHERE has_database_privilege(old_actor, oid, p) AND NOT has_database_privilege(new_actor, oid, p)
  UNION ALL
  SELECT format('the database %I', datname), 'CONNECT' FROM pair, pg_database
  WHERE has_database_privilege(old_login, oid, 'CONNECT') AND NOT has_database_privilege(new_login, oid, 'CONNECT')
  UNION ALL
  SELECT name, format('the row-level policy %I', polname) FROM differing, relations r JOIN pg_policy ON polrelid = r.oid
  WHERE 0 <> ALL (polroles)
    AND EXISTS (SELECT FROM unnest(polroles) role WHERE pg_has_role(old_actor, role, 'USAGE'))
    AND NOT EXISTS (SELECT FROM unnest(polroles) role WHERE pg_has_role(new_actor, role, 'USAGE'))
  UNION ALL
  SELECT format('the future objects of %s', defaclrole::regrole), granted.privilege_type
  FROM differing, pg_default_acl, aclexplode(defaclacl) granted
  WHERE granted.grantee NOT IN (0, defaclrole) AND pg_has_role(old_actor, granted.grantee, 'USAGE') AND NOT EXISTS (
    SELECT FROM aclexplode(defaclacl) other
    WHERE other.privilege_type = granted.privilege_type AND (other.grantee = 0 OR pg_has_role(new_actor, other.grantee, 'USAGE')))
  UNION ALL
  SELECT format('the role %I', rolname), 'membership' FROM pair, pg_roles
  WHERE oid <> old_login AND pg_has_role(old_login, oid, 'MEMBER') AND NOT pg_has_role(new_login, oid, 'MEMBER')
  UNION ALL
  SELECT 'the server', attribute FROM pair
  JOIN pg_roles o ON o.oid = old_actor JOIN pg_roles n ON n.oid = new_actor
  JOIN pg_roles old_session ON old_session.oid = old_login JOIN pg_roles new_session ON new_session.oid = new_login,
  LATERAL (VALUES ('SUPERUSER', o.rolsuper, n.rolsuper), ('CREATEDB', o.rolcreatedb, n.rolcreatedb),
    ('CREATEROLE', o.rolcreaterole, n.rolcreaterole), ('BYPASSRLS', o.rolbypassrls, n.rolbypassrls),
    ('REPLICATION', old_session.rolreplication, new_session.rolreplication)) attributes (attribute, had, has)
  WHERE had AND NOT has AND NOT n.rolsuper
  UNION ALL
  SELECT 'its sessions', format('the search_path %s', old_path) FROM pair WHERE old_path <> coalesce(new_path, '')
  UNION ALL
  SELECT format('the schema %I', nspname), 'the search_path entry "$user"' FROM differing, schemas
  WHERE nspname = pg_get_userbyid(old_actor) AND coalesce(old_path, '$user') LIKE '%$user%'
)
SELECT format('%s on %s', string_agg(DISTINCT privilege, ', '), name) FROM missing GROUP BY name ORDER BY name
