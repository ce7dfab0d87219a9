package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/mintlog/mintlog/cmd/internal/gitops"
	"github.com/mintlog/mintlog/internal/accountset"
	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/store/event"
)

// An accountsReview is what "enroll --accounts" would grant in a namespace, and what the user must know first.
type accountsReview struct {
	namespace string
	requested []string
	granted   []string // with --add, also the previous accounts
	warnings  []string
}

// reviewAccounts changes nothing. Its error includes the reasons for which EnrollAccounts would refuse.
func reviewAccounts(ctx context.Context, e *enrolment.Enroller, namespace string, requested []string, add bool) (*accountsReview, error) {
	previous, err := namedaccess.Enrolled(ctx, e.Client.RbacV1().Roles(namespace))
	if err != nil {
		return nil, err
	}
	declared, setsErr := declaredAccounts(ctx, e.Client, namespace)
	r := &accountsReview{namespace: namespace, requested: accountNames(requested, declared)}
	r.granted = r.requested
	if add {
		r.granted = slices.Concat(r.requested, previous)
	}
	dryRun := *e
	dryRun.DryRun = true
	plan, err := dryRun.EnrollAccounts(ctx, namespace, r.granted)
	if err != nil {
		return nil, err
	}
	narrows := slices.ContainsFunc(plan, endsWholeEnrollment)
	if narrows {
		r.warn("%s is enrolled as a whole, and afterwards mintlog serves only the accounts that are granted by name", namespace)
		previous = slices.Concat(previous, declared)
	}
	slices.Sort(previous)
	removed := slices.DeleteFunc(slices.Compact(previous), func(account string) bool { return slices.Contains(r.granted, account) })
	if setsErr != nil && (narrows || len(removed) > 0) {
		r.warn("declared accounts in %s may lose their grant: cannot list AccountSets: %v", namespace, setsErr)
	}
	r.checkRemoved(ctx, e.Client, removed, declared)
	r.checkManagers(ctx, e.Client, plan)
	return r, nil
}

func (r *accountsReview) warn(format string, arguments ...any) {
	r.warnings = append(r.warnings, fmt.Sprintf(format, arguments...))
}

func endsWholeEnrollment(c enrolment.Change) bool {
	name, isBinding := strings.CutPrefix(c.Object, "rolebinding ")
	return isBinding && c.Done == "deleted" && !strings.HasPrefix(name, enrolment.GrantPrefix)
}

// declaredAccounts returns the accounts of a namespace's AccountSets.
func declaredAccounts(ctx context.Context, client kubernetes.Interface, namespace string) ([]string, error) {
	sets, err := accountset.List(ctx, client.Discovery().RESTClient().Get(), namespace)
	if err != nil {
		return nil, err
	}
	var accounts []string
	for _, set := range sets {
		for user := range set.Spec.Users {
			if segment, err := accountsecret.Segment(user); err == nil {
				accounts = append(accounts, set.Name+"."+segment)
			}
		}
	}
	return accounts, nil
}

// accountNames replaces Secret names with their accounts. orders.blue.account is also the user "account" of an AccountSet
// named orders.blue, and keeps that meaning if there is one that declares it.
func accountNames(requested, declared []string) []string {
	accounts := slices.Clone(requested)
	for i, name := range requested {
		if set, user, isSecret := accountsecret.Split(name); isSecret && !slices.Contains(declared, name) {
			accounts[i] = set + "." + user
		}
	}
	return accounts
}

// checkRemoved warns about the removed accounts that are still in use.
func (r *accountsReview) checkRemoved(ctx context.Context, client kubernetes.Interface, removed, declared []string) {
	var unserved, stranded []string
	for _, account := range removed {
		secret := account + event.AccountSecretSuffix
		if slices.Contains(declared, account) {
			unserved = append(unserved, secret)
			continue
		}
		_, err := client.CoreV1().Secrets(r.namespace).Get(ctx, secret, metav1.GetOptions{})
		if !apierrors.IsNotFound(err) {
			stranded = append(stranded, secret)
		}
	}
	if len(unserved) > 0 {
		r.warn("declared accounts lose their grant: their passwords keep working, but cannot be minted, revoked or listed. To keep them, run %q",
			namedaccess.Command(r.namespace, unserved...))
	}
	if len(stranded) > 0 {
		r.warn("accounts lose their grant before their Secrets are known to be deleted, and mintlog cannot delete those without it. To keep it until then, run %q",
			namedaccess.Command(r.namespace, stranded...))
	}
}

// checkManagers warns about the changes that the tool which manages an object would revert.
func (r *accountsReview) checkManagers(ctx context.Context, client kubernetes.Interface, plan []enrolment.Change) {
	for _, change := range plan {
		if change.Done == "created" || change.Done == "unchanged" {
			continue
		}
		var object metav1.Object
		var err error
		if kind, name, _ := strings.Cut(change.Object, " "); kind == "role" {
			object, err = client.RbacV1().Roles(r.namespace).Get(ctx, name, metav1.GetOptions{})
		} else {
			object, err = client.RbacV1().RoleBindings(r.namespace).Get(ctx, name, metav1.GetOptions{})
		}
		if err != nil { // the plan has just read it, so it is gone or the write will fail too
			continue
		}
		if manager := gitops.Manager(object); manager != "" {
			r.warn("%s manages the %s in %s and will restore it: make this change in its source too (in mintlog's chart, enrolledNamespaces and enrolledAccounts)",
				manager, change.Object, r.namespace)
		}
	}
}
