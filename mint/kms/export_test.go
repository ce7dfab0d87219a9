package kms

import "context"

// SyncOnce reconciles a KMSSecret without writing its status. The text of the error is the reason.
func (o *Operator) SyncOnce(ctx context.Context, k *KMSSecret) error {
	_, err := o.reconcile(ctx, k, o.host(k))
	return err
}
