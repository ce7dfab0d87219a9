package plugin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"runtime"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	ui "github.com/mintlog/mintlog/mint/page"
)

func newUI(c *connection) *cobra.Command {
	var quiet bool
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "Open the web UI in a browser",
		Long: `Open the web UI, where you can list, mint and revoke credentials and see their
history.

The UI acts with your identity until you press Ctrl+C. Keep its URL private.`,
		Example: `  kubectl credentials ui
  kubectl credentials ui -n tenant-acme
  kubectl credentials ui --no-browser`,
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error { return c.serve(cmd.Context(), !quiet) },
	}
	cmd.Flags().BoolVar(&quiet, "no-browser", false, "Print the URL without opening a browser.")
	return cmd
}

// serve serves the page until the context ends.
func (c *connection) serve(ctx context.Context, browse bool) error {
	config, namespace, err := c.configuration()
	if err != nil {
		return err
	}
	if namespace == metav1.NamespaceDefault && *c.flags.Namespace == "" {
		namespace = "" // nobody chose it, so the web UI opens its overview
	}
	identity, err := rest.TransportFor(config)
	if err != nil {
		return other("", "preparing the connection: %w", err)
	}
	server, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return other("", "preparing the connection: %w", err)
	}
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return other("", "serving the web UI: %w", err)
	}
	defer context.AfterFunc(ctx, func() { _ = listener.Close() })()
	page := ui.NewLocal(server, identity)
	address := page.Address(listener.Addr(), namespace)
	if _, err := fmt.Fprintln(c.terminal.out, address); err != nil {
		return written(err)
	}
	if browse && openBrowser(ctx, address) != nil {
		c.terminal.say("Could not start a browser. Open the URL manually.")
	}
	c.terminal.say("Serving the web UI until you press Ctrl+C. Keep its URL private.")
	if err := page.Serve(listener); !errors.Is(err, net.ErrClosed) {
		return other("", "serving the web UI: %w", err)
	}
	return nil
}

// openBrowser opens an address in the browser that the person has chosen. On macOS every user sees the arguments of all
// commands, so that the address goes another way there.
func openBrowser(ctx context.Context, address string) error {
	switch runtime.GOOS {
	case "darwin":
		command := exec.CommandContext(ctx, "osascript", "-")
		command.Stdin = strings.NewReader(fmt.Sprintf("open location %q\n", address))
		return command.Run()
	case "windows":
		return exec.CommandContext(ctx, "rundll32", "url.dll,FileProtocolHandler", address).Run()
	default:
		if _, err := exec.LookPath("xdg-open"); err != nil {
			return err
		}
		return exec.Command("setsid", "xdg-open", address).Start() // in a session of its own Ctrl+C does not end the browser
	}
}
