package adopt

import (
	"cmp"
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/targetref"
)

// This file has what differs if the clients are in another namespace than the Cluster, and read a copy of the owner's Secret.
// The CronJob stays beside the Cluster, where its CA and its Service are.

const targetNamespaceFlag = "--target-namespace="

// Target identifies the Secret that the clients move to.
func (r Request) Target() targetref.Ref {
	return targetref.Ref{Name: r.Secret, Namespace: r.TargetNamespace}
}

func (r Request) clientNamespace() string { return cmp.Or(r.TargetNamespace, r.Namespace) }

// inTargetNamespace returns the words that follow the name of an object in the clients' namespace.
func (r Request) inTargetNamespace() string {
	if r.TargetNamespace == "" {
		return ""
	}
	return " in namespace " + r.TargetNamespace
}

// oldSecret returns the name of the Secret that the clients leave.
func (p *Plan) oldSecret() string { return cmp.Or(p.Copy, p.cluster.ownerSecret) }

func targetArguments(target targetref.Ref) []string {
	arguments := []string{targetFlag + target.Name}
	if target.IsRemote() {
		arguments = append(arguments, targetNamespaceFlag+target.Namespace)
	}
	return arguments
}

// scheduledTarget returns the Secret of the existing CronJob. Its name is empty if there is none.
func (p *Plan) scheduledTarget() targetref.Ref {
	return targetref.Ref{Name: p.scheduled(targetFlag), Namespace: p.scheduled(targetNamespaceFlag)}
}

// readClientSecret returns a Secret of the clients' namespace, or nil if it does not exist.
func (a *Adopter) readClientSecret(ctx context.Context, name string) (*corev1.Secret, error) {
	secret, err := a.typed.CoreV1().Secrets(a.clientNamespace()).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	return secret, err
}

func (a *Adopter) observeTargetNamespace(ctx context.Context, s *State) error {
	if a.TargetNamespace == "" {
		return nil
	}
	copied, err := a.readClientSecret(ctx, cmp.Or(a.Copy, s.owner.Name))
	if err != nil {
		return err
	}
	s.source = cmp.Or(copied, s.owner) // the copy is no longer needed after an adoption
	s.targetObjects, err = a.list(ctx, a.TargetNamespace, slices.Concat(clientKinds, []string{"Role", "RoleBinding"})...)
	return err
}

func (p *Plan) findClients() (err error) {
	database := p.state.databaseUID()
	p.neighbors, err = findClients(p.state.objects, database)
	p.omitServerPods()
	p.clients = p.neighbors
	if err == nil && p.TargetNamespace != "" {
		p.clients, err = findClients(p.state.targetObjects, database)
	}
	return err
}

// checkTargetNamespace requires that the copy is one, and names the clients that stay behind.
func (p *Plan) checkTargetNamespace() {
	holdsPassword := func(key consumer.Key) bool { return key.Password || key.Uncertain }
	switch copyExists := p.state.source != p.state.owner; {
	case copyExists && len(p.sourceKeys(placeholderLogin).Names(holdsPassword)) == 0:
		p.obstacle("secret/%s%s does not hold the password of %s, and may be another database's: name the copy with --from-secret", p.oldSecret(), p.inTargetNamespace(), p.cluster.owner)
	case !copyExists && !holdsLogin(p.state.target) && !p.Prepare:
		p.obstacle("secret/%s does not exist%s: name the copy of the owner's Secret with --from-secret, or run with --prepare first", p.oldSecret(), p.inTargetNamespace())
	}
	if installed := p.state.mintServer; installed.IsBefore(crossesNamespacesSince) {
		p.obstacle("the CronJob would run %s, which has no --target-namespace: upgrade mintlog first", installed.Image())
	}
	for _, c := range p.neighbors {
		switch {
		case !c.reads(p.cluster.ownerSecret):
		case p.DisableOldLogin:
			p.obstacle("%s in namespace %s references secret/%s", describe(c.object), p.Namespace, p.cluster.ownerSecret)
		case c.root == c.object:
			p.note("%s in namespace %s keeps the owner's login, because a pair of logins serves one Secret", describe(c.object), p.Namespace)
		}
	}
}
