package sandbox

import clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

// AddUser issues a client certificate and writes a kubeconfig, so that Command and Output can run as that user.
func (s *Sandbox) AddUser(name string, groups ...string) error {
	certificate, key, err := s.clients.Issue(Identity{Name: name, Groups: groups})
	if err != nil {
		return err
	}
	return s.writeKubeconfig(s.Kubeconfig(name, 0), name, clientcmdapi.AuthInfo{ClientCertificateData: certificate, ClientKeyData: key}, 0)
}
