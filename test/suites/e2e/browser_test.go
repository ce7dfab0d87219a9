package e2e

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/fetch"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
)

// installAxe installs the accessibility checker that testdata/axe pins and returns its source.
func installAxe(t *testing.T) string {
	t.Helper()
	npm := need.SystemProgram(t, "npm", "npm")
	install := exec.CommandContext(t.Context(), npm, "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline")
	install.Dir = t.TempDir()
	require.NoError(t, os.CopyFS(install.Dir, os.DirFS("testdata/axe")))
	output, err := install.CombinedOutput()
	require.NoError(t, err, "%s", output)
	source, err := os.ReadFile(filepath.Join(install.Dir, "node_modules", "axe-core", "axe.min.js"))
	require.NoError(t, err)
	return string(source)
}

// A browser is shared by the tests of the page. Each has a window of its own, one after the other.
type browser struct {
	context.Context
	profile string
	axe     string
}

func startBrowser(t *testing.T) *browser {
	t.Helper()
	program := need.SystemProgram(t, "chromium", "chromium")
	b := &browser{profile: t.TempDir(), axe: installAxe(t)}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(program), chromedp.UserDataDir(b.profile), chromedp.NoSandbox)
	allocator, end := chromedp.NewExecAllocator(context.Background(), options...) // a test's context ends before its cleanups run
	t.Cleanup(end)
	b.Context, _ = chromedp.NewContext(allocator)
	require.NoError(t, chromedp.Do(b), "the browser lives as long as the context that it is started with")
	return b
}

// A window is one in which somebody looks at the page.
type window struct {
	context.Context
	t      *testing.T
	origin string
	axe    string
	end    func() // ends the command that serves the page
}

func (b *browser) open(t *testing.T, address string) *window {
	t.Helper()
	tab, closeIt := chromedp.NewContext(b)
	t.Cleanup(closeIt)
	w := &window{Context: tab, t: t, axe: b.axe}
	require.NoError(t, chromedp.Do(w), "a window lives as long as the context that it is opened with")
	w.origin, _, _ = strings.Cut(address, "#")
	w.do(chromedp.Navigate(address))
	return w
}

// ui starts `kubectl credentials ui` as a person and opens the address that it prints.
func (b *browser) ui(t *testing.T, person string, arguments ...string) *window {
	t.Helper()
	command := shared.Command(context.Background(), person, "kubectl-credentials", append([]string{"ui", "--no-browser"}, arguments...)...)
	out, err := command.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, command.Start())
	end := sync.OnceFunc(func() {
		assert.NoError(t, command.Process.Signal(os.Interrupt))
		assert.NoError(t, command.Wait(), "Ctrl+C is how it ends")
	})
	t.Cleanup(end)
	address, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)
	w := b.open(t, strings.TrimSpace(address))
	w.end = end
	return w
}

func (w *window) do(steps ...chromedp.Action[chromedp.Void]) {
	w.t.Helper()
	within, cancel := context.WithTimeout(w, 2*time.Minute)
	defer cancel()
	require.NoError(w.t, chromedp.Do(within, steps...))
}

// evaluate is what an expression is in the page.
func evaluate[T any](w *window, expression string) T {
	w.t.Helper()
	within, cancel := context.WithTimeout(w, 2*time.Minute)
	defer cancel()
	value, err := chromedp.Run(within, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	require.NoError(w.t, err)
	return value
}

// see waits until an element has the text.
func (w *window) see(selector, text string) {
	w.t.Helper()
	_, err := chromedp.Run(w, chromedp.Poll[bool](fmt.Sprintf(`[...document.querySelectorAll(%q)].some(e => e.innerText.includes(%q))`, selector, text),
		chromedp.WithPollingTimeout(2*time.Minute)))
	if err != nil {
		require.NoError(w.t, err, "%q is not in %s; the page shows: %s", text, selector, evaluate[string](w, `document.querySelector('.secret') ? 'a password' : document.body.innerText`))
	}
}

// press presses a button as soon as it can be pressed.
func (w *window) press(button string) {
	w.t.Helper()
	w.do(chromedp.Click(chromedp.Search(fmt.Sprintf(`//button[starts-with(normalize-space(), %q) and not(@disabled)]`, button))))
}

// choose goes with the Tab key to what begins with the text, and presses Enter there.
func (w *window) choose(text string) {
	w.t.Helper()
	w.do(chromedp.WaitEnabled(chromedp.Search(fmt.Sprintf(`//*[self::a or self::button][starts-with(normalize-space(), %q)]`, text))))
	for range 50 {
		w.do(chromedp.KeyEvent(kb.Tab))
		if evaluate[bool](w, fmt.Sprintf(`document.activeElement.innerText.startsWith(%q)`, text)) {
			w.do(chromedp.KeyEvent(kb.Enter))
			return
		}
	}
	require.Fail(w.t, "the keyboard does not get there", text)
}

// cut takes the answer away from the first request for an address that do causes.
func (w *window) cut(address string, do func()) {
	w.t.Helper()
	_, err := chromedp.Call(w, fetch.Enable, fetch.EnableParams{Patterns: []*fetch.RequestPattern{{URLPattern: address, RequestStage: fetch.RequestStageResponse}}})
	require.NoError(w.t, err)
	answered := chromedp.Events(w, fetch.RequestPaused)
	do()
	for event, err := range answered {
		require.NoError(w.t, err)
		_, err = chromedp.Call(w, fetch.FailRequest, fetch.FailRequestParams{RequestID: event.RequestID, ErrorReason: network.ErrorReasonConnectionReset})
		require.NoError(w.t, err)
		return
	}
}

func (w *window) credential(name string) {
	w.t.Helper()
	w.do(chromedp.Click(chromedp.CSS(fmt.Sprintf(`.list a[href$=%q]`, "/"+name))))
	w.see("h1", name)
}

// picture keeps what a view looks like in the folder build/page: light, dark and narrow. None is wider than the window,
// and axe finds nothing.
func (w *window) picture(name string) {
	w.t.Helper()
	folder := filepath.Join(shared.Root(), "build", "page")
	require.NoError(w.t, os.MkdirAll(folder, 0o755))
	for _, look := range []struct {
		name, scheme string
		width        int64
	}{{"light", "light", 1100}, {"dark", "dark", 1100}, {"narrow", "light", 320}} {
		_, err := chromedp.Call(w, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: look.width, Height: 720, DeviceScaleFactor: 1})
		require.NoError(w.t, err)
		_, err = chromedp.Call(w, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
			Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: look.scheme}},
		})
		require.NoError(w.t, err)
		assert.False(w.t, evaluate[bool](w, `document.documentElement.scrollWidth > innerWidth`), "%s scrolls sideways when %s", name, look.name)
		if look.name != "narrow" {
			assert.Empty(w.t, w.violations(), "%s, %s", name, look.name)
		}
		image, err := chromedp.Call(w, page.CaptureScreenshot, page.CaptureScreenshotParams{})
		require.NoError(w.t, err)
		require.NoError(w.t, os.WriteFile(filepath.Join(folder, name+"-"+look.name+".png"), image.Data, 0o644))
	}
	_, err := chromedp.Call(w, emulation.ClearDeviceMetricsOverride, cdp.Empty{})
	require.NoError(w.t, err)
}

// violations are what axe finds in the page as it is.
func (w *window) violations() []string {
	w.t.Helper()
	if !evaluate[bool](w, `'axe' in window`) {
		evaluate[bool](w, w.axe+"; true")
	}
	return evaluate[[]string](w, `axe.run({ resultTypes: ['violations'] }).then(({ violations }) =>
		violations.flatMap((v) => v.nodes.map((n) => v.help + ': ' + n.target + ' ' + n.failureSummary)))`)
}
