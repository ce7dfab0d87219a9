-- Run once as the superuser, before an existing application gets the new chart. The psql variable "declared" is a JSON
-- array of the application's users.
SELECT 'CREATE ROLE "cozystack:managed" NOLOGIN' WHERE to_regrole('"cozystack:managed"') IS NULL \gexec
SELECT format('GRANT "cozystack:managed" TO %I', rolname) FROM pg_roles WHERE :'declared'::jsonb ? rolname \gexec

-- CloudNativePG removes each of these attributes and memberships that the new chart does not declare.
SELECT rolname, rolsuper, rolcreatedb, rolcreaterole, rolreplication, rolbypassrls, rolconnlimit,
  ARRAY(SELECT pg_get_userbyid(roleid) FROM pg_auth_members WHERE member = r.oid ORDER BY 1) AS in_roles
FROM pg_roles r WHERE :'declared'::jsonb ? rolname ORDER BY rolname;
