// Command client shows how to use the Go client. It issues a password for an unused credential in the namespace of the
// current kubeconfig context:
//
//	go run ./deploy/examples/client orders.blue
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/mint/client"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: client CREDENTIAL")
	}
	if err := issue(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

func connect() (*client.Client, error) {
	kubeconfig := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(clientcmd.NewDefaultClientConfigLoadingRules(), nil)
	config, err := kubeconfig.ClientConfig()
	if err != nil {
		return nil, err
	}
	namespace, _, err := kubeconfig.Namespace()
	if err != nil {
		return nil, err
	}
	return client.New(config, namespace)
}

func issue(name string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	credentials, err := connect()
	if err != nil {
		return err
	}
	credential, err := credentials.Get(ctx, name)
	if err != nil {
		return err
	}
	if client.MayBeInUse(credential) {
		return fmt.Errorf("the password of %s may be in use", name)
	}

	// The precondition fails the mint if the password has changed since the Get.
	minted, err := credentials.Mint(ctx, name, client.ChangeOptions{Preconditions: client.Unchanged(credential)})
	if err != nil {
		return err
	}
	// Store the password before anything else can fail. It cannot be retrieved again.
	if _, err := fmt.Println(minted.Password); err != nil {
		return err
	}

	operation, err := credentials.Wait(ctx, name, client.Attributed, client.WaitOptions{ID: minted.ID})
	if err != nil {
		return err
	}
	log.Printf("revision %d was minted by %q", operation.Revision, operation.By)
	return nil
}
