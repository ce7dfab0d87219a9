package sandbox

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// An AuditWebhook is the way by which kube-apiservers send their audit events to mintlog.
type AuditWebhook struct {
	Kubeconfig string // for --audit-webhook-config-file; its sender is called cp-1
	Address    string // of the receiver

	directory string
}

// NewAuditWebhook issues certificates for both ends, and has mintlog write the kubeconfig, into a directory.
func NewAuditWebhook(directory string) (*AuditWebhook, error) {
	w := &AuditWebhook{directory: directory}
	var err error
	if w.Address, err = process.FreeAddress(); err != nil {
		return nil, err
	}
	for name, identity := range map[string]Identity{"server": {Name: "mintlog", Hosts: []string{"127.0.0.1"}}, "client": {Name: "kube-apiserver"}} {
		authority, err := NewAuthority(name)
		if err != nil {
			return nil, err
		}
		certificate, key, err := authority.Issue(identity)
		if err != nil {
			return nil, err
		}
		for extension, content := range map[string][]byte{".ca": authority.PEM(), ".crt": certificate, ".key": key} {
			if err := os.WriteFile(w.file(name+extension), content, 0o600); err != nil {
				return nil, err
			}
		}
	}
	binary, err := process.Binary("mintlog")
	if err != nil {
		return nil, err
	}
	text, err := exec.Command(binary, "ingest", "webhook-kubeconfig", "--server=https://"+w.Address, "--name=cp-1",
		"--certificate-authority="+w.file("server.ca"), "--client-certificate="+w.file("client.crt"), "--client-key="+w.file("client.key")).Output()
	if err != nil {
		return nil, fmt.Errorf("mintlog ingest webhook-kubeconfig: %w", err)
	}
	w.Kubeconfig = w.file("kubeconfig")
	return w, os.WriteFile(w.Kubeconfig, text, 0o600)
}

func (w *AuditWebhook) file(name string) string { return filepath.Join(w.directory, name) }

// Flags are the receiver's.
func (w *AuditWebhook) Flags() []string {
	return []string{
		"--address=" + w.Address, "--tls-cert-file=" + w.file("server.crt"), "--tls-private-key-file=" + w.file("server.key"),
		"--client-ca-file=" + w.file("client.ca"), "--client-name=kube-apiserver",
	}
}
