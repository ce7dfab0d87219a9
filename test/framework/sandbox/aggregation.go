package sandbox

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// aggregateClusterRoles gives each aggregated ClusterRole the rules of the roles it selects directly.
func (s *Sandbox) aggregateClusterRoles(ctx context.Context) error {
	client := s.Kubernetes(ClusterAdmin, 0).RbacV1().ClusterRoles()
	roles, err := client.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for _, role := range roles.Items {
		if role.AggregationRule == nil {
			continue
		}
		for _, term := range role.AggregationRule.ClusterRoleSelectors {
			selector, err := metav1.LabelSelectorAsSelector(&term)
			if err != nil {
				return err
			}
			for _, member := range roles.Items {
				if selector.Matches(labels.Set(member.Labels)) {
					role.Rules = append(role.Rules, member.Rules...)
				}
			}
		}
		if _, err := client.Update(ctx, &role, metav1.UpdateOptions{}); err != nil {
			return err
		}
	}
	return nil
}
