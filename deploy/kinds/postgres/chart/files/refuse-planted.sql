-- CloudNativePG adopts any existing role with a declared name, including what it owns. Stop the upgrade unless the
-- superuser (OID 10) granted that role the marker. Before PostgreSQL 16, any role with CREATEROLE can grant it too.
SELECT set_config('chart.declared', :'declared', false);
DO $hook$
DECLARE planted text;
BEGIN
  SELECT string_agg(r.rolname, ', ' ORDER BY r.rolname) INTO planted
  FROM pg_roles r
  WHERE current_setting('chart.declared')::jsonb ? r.rolname AND NOT EXISTS (
    SELECT FROM pg_auth_members m JOIN pg_roles marker ON marker.oid = m.roleid
    WHERE marker.rolname = 'cozystack:managed' AND m.member = r.oid AND m.grantor = 10);
  IF planted IS NOT NULL THEN
    RAISE EXCEPTION 'these roles were not created by this application: %. Rename them, or remove the users from the values', planted;
  END IF;
END $hook$;
