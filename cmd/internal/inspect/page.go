package inspect

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/internal/view/ui"
)

// WebUI holds the flags of the "ui" command, which serves the web UI.
type WebUI struct {
	port    uint16
	browser bool
}

// Flags adds --port and --browser to cmd.
func (u *WebUI) Flags(cmd *cobra.Command) {
	cmd.Flags().Uint16Var(&u.port, "port", 0, "port on 127.0.0.1; default: a free one")
	cmd.Flags().BoolVar(&u.browser, "browser", true, "open the page in the browser")
}

// Serve serves the web UI on 127.0.0.1 until the command is interrupted.
func (u *WebUI) Serve(cmd *cobra.Command, source ui.Source) error {
	listener, err := (&net.ListenConfig{}).Listen(cmd.Context(), "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(int(u.port))))
	if err != nil {
		return fmt.Errorf("%w: choose another port with --port", err)
	}
	page := ui.New(source)
	defer page.Close()
	private := ui.NewPrivate(page)
	server := &http.Server{
		Handler: private, ReadHeaderTimeout: 5 * time.Second,
		BaseContext: func(net.Listener) context.Context { return cmd.Context() },
	}
	base := "http://" + listener.Addr().String()
	fmt.Fprintf(cmd.OutOrStdout(), "%s%s\n", base, private.Path())
	if u.browser {
		if err := openBrowser(base + private.Once()); err != nil {
			fmt.Fprintf(cmd.ErrOrStderr(), "The browser was not opened (%v): open this address in it.\n", err)
		}
	}
	stop := context.AfterFunc(cmd.Context(), func() { _ = server.Close() })
	defer stop()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// openBrowser opens address in the system's default browser.
func openBrowser(address string) error {
	command := []string{"xdg-open"}
	switch runtime.GOOS {
	case "darwin":
		command = []string{"open"}
	case "windows":
		command = []string{"rundll32", "url.dll,FileProtocolHandler"}
	default:
		if os.Getenv("DISPLAY") == "" && os.Getenv("WAYLAND_DISPLAY") == "" {
			return errors.New("there is no display")
		}
	}
	started := exec.Command(command[0], append(command[1:], address)...)
	if err := started.Start(); err != nil {
		return err
	}
	go func() { _ = started.Wait() }()
	return nil
}

// GivenFlags returns "--name", "value" for each of the named flags that the user has set, for passing on to another command.
func GivenFlags(cmd *cobra.Command, names ...string) []string {
	var arguments []string
	for _, name := range names {
		flag := cmd.Flag(name)
		if flag == nil || !flag.Changed {
			continue
		}
		value := flag.Value.String()
		if list, ok := flag.Value.(interface{ GetSlice() []string }); ok {
			value = strings.Join(list.GetSlice(), ",")
		}
		arguments = append(arguments, "--"+name, value)
	}
	return arguments
}
