package engines

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"regexp"
	"strings"

	"golang.org/x/crypto/bcrypt"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// OpenSearch is a real node behind nginx, which stands in for the security plugin. Neither conda-forge nor Debian has that plugin.
type OpenSearch struct {
	*Nginx
	Site    Site
	node    tlsServer
	address string
}

// Start installs and starts the node and nginx.
func (o *OpenSearch) Start(ctx context.Context) error {
	n := &o.node
	var clusterPort string
	if err := errors.Join(n.prepare(ctx, "opensearch=3"), freePorts(&clusterPort)); err != nil {
		return err
	}
	home := n.path("env/libexec/opensearch")
	if err := errors.Join(os.MkdirAll(home+"/plugins", 0o755), n.own(home), n.own(home+"/config"), n.own(home+"/logs"), n.makeFolder(n.path("tmp"))); err != nil {
		return err
	}
	err := n.start(ctx, process.Options{
		Name: "OpenSearch", Path: home + "/bin/opensearch", Ready: process.Answers(http.DefaultClient, "http://"+n.Address()),
		Arguments:   []string{"-Ediscovery.type=single-node", "-Enetwork.host=" + host, "-Ehttp.port=" + n.port, "-Etransport.port=" + clusterPort},
		Environment: []string{"OPENSEARCH_JAVA_HOME=" + n.path("env/lib/jvm"), "OPENSEARCH_TMPDIR=" + n.path("tmp"), "OPENSEARCH_JAVA_OPTS=-XX:TieredStopAtLevel=1"},
	})
	if err != nil {
		return err
	}
	o.Site.Server = strings.Join([]string{
		"server { listen " + sitePort, "root " + siteFiles, "auth_basic OpenSearch", "auth_basic_user_file " + siteUsers,
		"location / { proxy_pass http://" + n.Address(), "} }",
	}, ";\n")
	if o.Nginx, err = StartNginx(ctx, nil, o.Site); err != nil {
		return err
	}
	o.address = o.Nginx.Address()
	return nil
}

func (o *OpenSearch) Stop() error {
	if o.node.server != nil && o.node.process != nil {
		o.node.process.Kill() // after SIGTERM, Java exits with an error
	}
	if o.Nginx == nil {
		return o.node.Stop()
	}
	return errors.Join(o.Nginx.Stop(), o.node.Stop())
}

func (o *OpenSearch) Version(ctx context.Context) (string, error) {
	var root struct{ Version struct{ Number string } }
	body, err := requestJSON(ctx, http.MethodGet, "http://"+o.node.Address(), "")
	err = errors.Join(err, json.Unmarshal(body, &root))
	return root.Version.Number, err
}

// Apply demands four character classes, rejects the username and stores a bcrypt hash, as the security plugin does with its usual policy.
func (o *OpenSearch) Apply(ctx context.Context, username, stored string) error {
	for _, required := range []string{`[A-Z]`, `[a-z]`, `[0-9]`, `[^A-Za-z0-9]`, `.{8}`} {
		if !regexp.MustCompile(required).MatchString(stored) {
			return errors.New("the password does not satisfy the policy " + required)
		}
	}
	if resembles(stored, username) {
		return errors.New("the password is similar to the username")
	}
	hash, err := bcrypt.GenerateFromPassword([]byte(stored), bcrypt.MinCost)
	if err != nil {
		return err
	}
	return o.Nginx.Apply(ctx, username, string(hash))
}

// digitsFor has the digits that zxcvbn reads as a letter.
var digitsFor = map[rune]string{'a': "4", 'b': "8", 'e': "3", 'g': "69", 'i': "1", 'l': "17", 'o': "0", 's': "5", 't': "7", 'z': "2"}

// resembles reports whether zxcvbn finds the username in a password: in any case, reversed or with digits for letters.
func resembles(password, username string) bool {
	var forwards, backwards string
	for _, letter := range strings.ToLower(username) {
		quoted := regexp.QuoteMeta(string(letter))
		forwards, backwards = forwards+"["+quoted+digitsFor[letter]+"]", quoted+backwards
	}
	return regexp.MustCompile("(?i)" + forwards + "|" + backwards).MatchString(password)
}

// Address returns the host and port for clients.
func (o *OpenSearch) Address() string { return o.address }

// AdmitAnyone makes Address return the node itself.
func (o *OpenSearch) AdmitAnyone(context.Context) error {
	o.address = o.node.Address()
	return nil
}
