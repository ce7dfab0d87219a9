# The operator applies no mint or revoke until you restart all Redis pods together. It also copies the password into a ConfigMap.
apiVersion: databases.spotahome.com/v1
kind: RedisFailover
metadata:
  name: redis-shop
spec:
  auth: {secretPath: redis-shop.default.account}
