package engines_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/mintlog/mintlog/test/suites/engines"
)

// The appliers of this file stand in for the engines' operators: each does with the objects that a chart renders, and
// with account Secrets, what its operator does as far as passwords go, and nothing more.

// secrets finds a Secret of the application's namespace.
type secrets func(ctx context.Context, name string) (*corev1.Secret, error)

// among finds one of these.
func among(secrets ...*corev1.Secret) secrets {
	return func(_ context.Context, name string) (*corev1.Secret, error) {
		for _, s := range secrets {
			if s != nil && s.Name == name {
				return s, nil
			}
		}
		return nil, apierrors.NewNotFound(schema.GroupResource{Resource: "secrets"}, name)
	}
}

// cloudNativePG keeps the roles of PostgreSQL as a Cluster's spec.managed.roles has them.
type cloudNativePG struct {
	server  *engines.PostgreSQL
	secrets secrets
	applied map[string]string // resourceVersion of the Secret whose password was set, by role
	failed  map[string]string // why a role could not be reconciled
	seen    map[string]string // resourceVersion by Secret, whether or not it was applied
	empties bool              // the password of a role whose Secret is missing: versions before 1.28.4 and 1.29.2 do
}

type managedRole struct {
	Name           string   `json:"name"`
	Ensure         string   `json:"ensure"`
	Login          bool     `json:"login"`
	Superuser      bool     `json:"superuser"`
	CreateRole     bool     `json:"createrole"`
	BypassRLS      bool     `json:"bypassrls"`
	Replication    bool     `json:"replication"`
	InRoles        []string `json:"inRoles"`
	PasswordSecret struct {
		Name string `json:"name"`
	} `json:"passwordSecret"`
}

func (c *cloudNativePG) reconcile(ctx context.Context, objects []object) error {
	cluster, err := one(objects, "Cluster")
	if err != nil {
		return err
	}
	var spec struct {
		Spec struct {
			Managed struct {
				Roles []managedRole `json:"roles"`
			} `json:"managed"`
		} `json:"spec"`
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(cluster, &spec); err != nil {
		return err
	}
	c.failed = map[string]string{}
	for _, role := range spec.Spec.Managed.Roles {
		if err := c.ensure(ctx, role); err != nil {
			c.failed[role.Name] = err.Error()
			return fmt.Errorf("the role %s: %w", role.Name, err)
		}
	}
	return nil
}

// status is what it says of the roles in the Cluster.
func (c *cloudNativePG) status() object {
	passwords, failed, seen := object{}, object{}, object{}
	for role, version := range c.applied {
		passwords[role] = object{"resourceVersion": version, "transactionID": int64(1)}
	}
	for role, why := range c.failed {
		failed[role] = []any{why}
	}
	for secret, version := range c.seen {
		seen[secret] = version
	}
	return object{
		"managedRolesStatus":     object{"passwordStatus": passwords, "cannotReconcile": failed},
		"secretsResourceVersion": object{"managedRoleSecretVersion": seen},
	}
}

// ensure creates a role or adopts the one that is there, whoever made it. Attributes that are not asked for are taken
// away, and so are memberships that are not listed. A role whose Secret is missing is neither made nor changed.
func (c *cloudNativePG) ensure(ctx context.Context, role managedRole) error {
	secret, err := c.secrets(ctx, role.PasswordSecret.Name)
	if role.PasswordSecret.Name == "" || apierrors.IsNotFound(err) && c.empties {
		secret, err = nil, nil
	}
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	if secret != nil && c.seen != nil {
		c.seen[secret.Name] = secret.ResourceVersion
	}
	name := identifier(role.Name)
	there, err := c.server.Query(ctx, "SELECT 1 FROM pg_roles WHERE rolname = "+literal(role.Name))
	if err != nil {
		return err
	}
	verb := "CREATE"
	if there != "" {
		verb = "ALTER"
	}
	statements := []string{verb + " ROLE " + name + attribute(role.Login, "LOGIN") + attribute(role.Superuser, "SUPERUSER") +
		attribute(role.CreateRole, "CREATEROLE") + attribute(role.BypassRLS, "BYPASSRLS") + attribute(role.Replication, "REPLICATION")}
	if verb == "ALTER" {
		is, err := c.server.Query(ctx, "SELECT g.rolname FROM pg_auth_members m JOIN pg_roles g ON g.oid = m.roleid JOIN pg_roles r ON r.oid = m.member WHERE r.rolname = "+literal(role.Name))
		if err != nil {
			return err
		}
		for _, other := range strings.Fields(is) {
			if !slices.Contains(role.InRoles, other) {
				statements = append(statements, "REVOKE "+identifier(other)+" FROM "+name)
			}
		}
	}
	for _, other := range role.InRoles {
		statements = append(statements, "GRANT "+identifier(other)+" TO "+name)
	}
	if _, err := c.server.Query(ctx, "SET client_min_messages = error;"+strings.Join(statements, ";")+";"); err != nil {
		return err
	}
	return c.password(ctx, role, secret)
}

func (c *cloudNativePG) password(ctx context.Context, role managedRole, secret *corev1.Secret) error {
	password, version := "NULL", ""
	switch {
	case role.PasswordSecret.Name == "" || secret != nil && secret.ResourceVersion == c.applied[role.Name]:
		return nil
	case secret == nil:
	case secret.Type != corev1.SecretTypeBasicAuth || string(secret.Data["username"]) != role.Name:
		return errors.New("its Secret is of another type or of another user")
	default:
		password, version = literal(string(secret.Data["password"])), secret.ResourceVersion
	}
	if _, err := c.server.Query(ctx, "ALTER ROLE "+identifier(role.Name)+" PASSWORD "+password+";"); err != nil {
		return err
	}
	c.applied[role.Name] = version
	return nil
}

// startPrimary resets the bootstrap owner's password to the one that CloudNativePG generated, as each start of a primary does.
func (c *cloudNativePG) startPrimary(ctx context.Context, objects []object) error {
	cluster, err := one(objects, "Cluster")
	if err != nil {
		return err
	}
	owner, _, _ := unstructured.NestedString(cluster, "spec", "bootstrap", "initdb", "owner")
	database, _, _ := unstructured.NestedString(cluster, "spec", "bootstrap", "initdb", "database")
	return c.server.SetPassword(ctx, cmp.Or(owner, database, "app"), "generated")
}

func attribute(has bool, name string) string {
	if has {
		return " " + name
	}
	return " NO" + name
}

func identifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

func literal(text string) string { return `'` + strings.ReplaceAll(text, `'`, `''`) + `'` }

// runJob runs a Job's container as kubelet does, with the server's superuser in place of what its Secret has. It returns
// what the container said.
func runJob(ctx context.Context, objects []object, hook string, server *engines.PostgreSQL) (string, error) {
	for _, o := range objects {
		job := unstructured.Unstructured{Object: o}
		if job.GetKind() != "Job" || job.GetAnnotations()["helm.sh/hook"] != hook {
			continue
		}
		var spec struct {
			Spec struct {
				Template corev1.PodTemplateSpec `json:"template"`
			} `json:"spec"`
		}
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o, &spec); err != nil {
			return "", err
		}
		container := spec.Spec.Template.Spec.Containers[0]
		command := exec.CommandContext(ctx, container.Command[0], container.Command[1:]...)
		for _, variable := range container.Env {
			command.Env = append(command.Env, variable.Name+"="+variable.Value)
		}
		command.Env = append(command.Env, server.Environment()...)
		command.Env = append(command.Env, "PATH="+server.Programs()+":"+os.Getenv("PATH"))
		command.Dir = "/"
		said, err := command.CombinedOutput()
		return string(said), err
	}
	return "", fmt.Errorf("there is no Job with the hook %s", hook)
}

// mariadbOperator keeps the password of a User, and returns the User's status. That tells of failures alone: a changed
// Secret changes nothing in it. Where the Secret is missing no user is made, and one that is there keeps his password.
func mariadbOperator(ctx context.Context, server *engines.MariaDB, find secrets, objects []object) (object, error) {
	user, err := one(objects, "User")
	if err != nil {
		return nil, err
	}
	name, _, _ := unstructured.NestedString(user, "spec", "name")
	reference, found, _ := unstructured.NestedStringMap(user, "spec", "passwordHashSecretKeyRef")
	apply := server.Apply
	if !found {
		reference, found, _ = unstructured.NestedStringMap(user, "spec", "passwordSecretKeyRef")
		apply = server.ApplyPlaintext
	}
	if !found {
		err = server.Lock(ctx, name)
	} else if secret, missing := find(ctx, reference["name"]); missing != nil {
		err = missing
	} else {
		err = apply(ctx, name, string(secret.Data[reference["key"]]))
	}
	ready := "True"
	if err != nil {
		ready = "False"
	}
	return object{"conditions": []any{object{"type": "Ready", "status": ready}}}, err
}

// altinity stands in for Altinity's operator. It writes the users to a ConfigMap and completes its task, without
// restarting the pods or verifying the users.
type altinity struct {
	server    *engines.ClickHouse
	configMap map[string]string
}

// reconcile returns the status of a ClickHouseInstallation.
func (a *altinity) reconcile(installation object) (object, error) {
	users, _, err := unstructured.NestedStringMap(installation, "spec", "configuration", "users")
	if err != nil {
		return nil, err
	}
	profiles, _, err := unstructured.NestedMap(installation, "spec", "configuration", "profiles")
	if err != nil || len(profiles) == 0 {
		return nil, errors.Join(errors.New("there are no profiles"), err)
	}
	for setting, value := range users {
		if strings.HasSuffix(setting, "/profile") && value != "default" {
			users[setting] = "default" // the tests' server has no other
		}
	}
	a.configMap = users
	task, _, _ := unstructured.NestedString(installation, "spec", "taskID")
	return object{"status": "Completed", "taskIDsCompleted": []any{task}}, nil
}

// refreshVolume is the kubelet's next update of the mounted ConfigMap.
func (a *altinity) refreshVolume(ctx context.Context) error {
	return a.server.Configure(ctx, a.configMap)
}

// spotahome stands in for the operator of a RedisFailover. It copies the password into a ConfigMap, and neither restarts
// nor reconfigures the servers.
type spotahome struct {
	server    *engines.Redis
	secrets   secrets
	configMap string
}

func (s *spotahome) reconcile(ctx context.Context, objects []object) error {
	failover, err := one(objects, "RedisFailover")
	if err != nil {
		return err
	}
	name, _, _ := unstructured.NestedString(failover, "spec", "auth", "secretPath")
	secret, err := s.secrets(ctx, name)
	if err != nil {
		return err
	}
	s.configMap = string(secret.Data["password"])
	return nil
}

// restartPods is the step that the guide leaves to the user.
func (s *spotahome) restartPods(ctx context.Context) error {
	return s.server.Apply(ctx, "default", s.configMap)
}

// kubelet mounts the projected Secrets of a Deployment.
func kubelet(ctx context.Context, server *engines.Nginx, find secrets, objects []object) error {
	deployment, err := one(objects, "Deployment")
	if err != nil {
		return err
	}
	var spec struct {
		Spec struct {
			Template corev1.PodTemplateSpec `json:"template"`
		} `json:"spec"`
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(deployment, &spec); err != nil {
		return err
	}
	files := map[string]string{}
	for _, volume := range spec.Spec.Template.Spec.Volumes {
		if volume.Projected == nil {
			continue
		}
		for _, source := range volume.Projected.Sources {
			secret, err := find(ctx, source.Secret.Name)
			if apierrors.IsNotFound(err) && source.Secret.Optional != nil && *source.Secret.Optional {
				continue
			}
			if err != nil {
				return err
			}
			for _, item := range source.Secret.Items {
				files[item.Path] = string(secret.Data[item.Key])
			}
		}
	}
	return server.Mount(ctx, files)
}
