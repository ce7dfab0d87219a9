package ha

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// A House is mintlog as the chart runs it: two processes of each part but ingest, around a JetStream cluster. The mint
// servers stand behind one balancer, and the kube-apiservers behind another, through which everybody talks to them.
type House struct {
	*sandbox.Sandbox
	NATS *NATS

	apiServers  *balancer
	parts       []*process.Process // in the order in which they were started
	kubeconfigs map[string]string
	stream      []string // what says where the stream is
}

// SandboxOptions are for the sandbox of a House: its kube-apiservers end their watches when they are told to stop, and not
// a minute later, when the kubelet would have killed them.
func SandboxOptions(o sandbox.Options) sandbox.Options {
	o.ExtraAPIServerFlags = append(o.ExtraAPIServerFlags, "--shutdown-delay-duration=1s", "--shutdown-watch-termination-grace-period=2s")
	return o
}

// Open starts everything in a sandbox that stands, with the API and the kind Postgres. It ends with the sandbox.
func Open(ctx context.Context, s *sandbox.Sandbox) (*House, error) {
	h := &House{Sandbox: s, kubeconfigs: map[string]string{}}
	return h, h.open(ctx)
}

func (h *House) open(ctx context.Context) error {
	var err error
	if h.NATS, err = StartNATS(ctx, filepath.Join(h.Directory(), "nats-cluster")); err != nil {
		return err
	}
	h.OnStop(h.NATS.Close)
	var apiServers []*backend
	for number := range h.AuditLogs() {
		url := h.APIServerURL(number)
		ready, err := h.readiness(url)
		if err != nil {
			return err
		}
		apiServers = append(apiServers, &backend{address: strings.TrimPrefix(url, "https://"), ready: ready})
	}
	if h.apiServers, err = newBalancer("", apiServers...); err != nil {
		return err
	}
	h.OnStop(h.apiServers.close)
	for _, part := range []string{"mint", "accounts", "projector"} {
		if h.kubeconfigs[part], err = h.kubeconfig(ctx, part); err != nil {
			return err
		}
	}
	if err := h.startMints(ctx); err != nil {
		return err
	}
	h.stream = []string{"--nats=" + h.NATS.URL(), fmt.Sprintf("--nats-replicas=%d", Replicas),
		"--stream-max-bytes=" + strconv.Itoa(64<<20), "--evidence-max-bytes=" + strconv.Itoa(64<<20)}
	nats := h.stream[0]
	if err := h.start(ctx, "streams", nil, append([]string{"streams"}, h.stream...)...); err != nil {
		return err
	}
	for i := range 2 {
		if err := errors.Join(
			h.start(ctx, fmt.Sprintf("project-%d", i), nil, "project", "--kubeconfig="+h.kubeconfigs["projector"], nats),
			h.start(ctx, fmt.Sprintf("accounts-%d", i), nil, "accounts", "--kubeconfig="+h.kubeconfigs["accounts"]),
			h.start(ctx, fmt.Sprintf("archive-%d", i), nil, "archive", "--victorialogs="+h.VictoriaLogsURL(), "--key-file="+filepath.Join(h.Directory(), "archive.key"), nats),
		); err != nil {
			return err
		}
	}
	ingest := []string{"ingest", "--state=" + h.StateDirectory(), nats}
	for _, log := range h.AuditLogs() {
		ingest = append(ingest, "--audit-log="+log)
	}
	if err := h.start(ctx, "ingest", nil, ingest...); err != nil {
		return err
	}
	if err := h.LayAPI(ctx); err != nil {
		return err
	}
	return h.LayKind(ctx)
}

// startMints starts two mint servers behind the address to which the APIService points.
func (h *House) startMints(ctx context.Context) error {
	certificate, key := h.MintCertificate()
	var mints []*backend
	for i := range 2 {
		address, err := process.FreeAddress()
		if err != nil {
			return err
		}
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			return err
		}
		ready, err := h.readiness("https://" + address)
		if err != nil {
			return err
		}
		mints = append(mints, &backend{address: address, ready: ready})
		h.MintServers = append(h.MintServers, address)
		if err := h.start(ctx, fmt.Sprintf("mint-%d", i), ready, "mint", "--kubeconfig="+h.kubeconfigs["mint"], "--bind-address="+host,
			"--secure-port="+port, "--tls-cert-file="+certificate, "--tls-private-key-file="+key, "--shutdown-delay=1s"); err != nil {
			return err
		}
	}
	balancer, err := newBalancer(h.MintAddress(), mints...)
	if err == nil {
		h.OnStop(balancer.close)
	}
	return err
}

// start starts a part.
func (h *House) start(ctx context.Context, name string, ready func(context.Context) error, arguments ...string) error {
	started, err := h.RunWith(ctx, process.Options{Name: name, Path: h.Binary(), Arguments: append(arguments, "--metrics-address="), Ready: ready})
	h.parts = append(h.parts, started)
	return err
}

// jane's call goes through the balancer of the kube-apiservers.
func (h *House) jane(path string) sandbox.Call {
	config := h.RESTConfig(sandbox.Jane, 0)
	config.Host = "https://" + h.apiServers.address()
	return sandbox.Call{Config: config, Path: path}
}

// Mint mints as jane, whose client repeats what is answered 503 or 429, when it is told to, for a while. It returns the entry's
// id, and how often she had to repeat.
func (h *House) Mint(ctx context.Context, credential string) (id string, repeats int, err error) {
	for deadline := time.Now().Add(5 * time.Minute); ; repeats++ {
		answer, err := h.Do(ctx, h.jane(credential+"/mint"))
		if err != nil {
			return "", repeats, fmt.Errorf("a mint of %s: %w", credential, err)
		}
		if later := answer.Code == http.StatusServiceUnavailable || answer.Code == http.StatusTooManyRequests; later && time.Now().Before(deadline) {
			seconds, _ := strconv.Atoi(answer.Header.Get("Retry-After"))
			time.Sleep(max(time.Duration(seconds)*time.Second, 100*time.Millisecond))
			continue
		}
		var minted v1alpha1.CredentialMint
		if answer.Code != http.StatusCreated || json.Unmarshal(answer.Body, &minted) != nil {
			return "", repeats, fmt.Errorf("a mint of %s was answered %s", credential, answer)
		}
		return minted.Status.ID, repeats, nil
	}
}

// AwaitAttributed waits until the view says that jane asked for an entry.
func (h *House) AwaitAttributed(ctx context.Context, credential, id string) error {
	return h.AwaitNamed(ctx, h.jane(credential), id, sandbox.Jane)
}

// kubeconfig is a part's, through the balancer of the kube-apiservers.
func (h *House) kubeconfig(ctx context.Context, part string) (string, error) {
	direct, err := h.ServiceAccountKubeconfig(ctx, part, 0)
	if err != nil {
		return "", err
	}
	text, err := os.ReadFile(direct)
	if err != nil {
		return "", err
	}
	path := strings.TrimSuffix(direct, ".yaml") + "-balanced.yaml"
	return path, os.WriteFile(path, []byte(strings.ReplaceAll(string(text), h.APIServerURL(0), "https://"+h.apiServers.address())), 0o600)
}

// readiness asks a server whether it is ready, on a connection of its own each time, as the kubelet does.
func (h *House) readiness(url string) (func(context.Context) error, error) {
	config := h.RESTConfig(sandbox.ClusterAdmin, 0)
	pair, err := tls.X509KeyPair(config.CertData, config.KeyData)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(config.CAData)
	client := &http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}}, DisableKeepAlives: true,
	}}
	return func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/readyz", nil)
		if err != nil {
			return err
		}
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return errors.New(response.Status)
		}
		return nil
	}, nil
}
