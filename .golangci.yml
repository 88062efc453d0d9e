# Every linter is on; each one that is off, and each exclusion, says why.
# Run by `make lint`.
version: "2"

run:
  timeout: 0 # .ci/run gives it only the CPU time that the tests leave idle
  tests: true
  build-tags: [e2e, soak]

linters:
  default: all
  disable:
    # Counting branches and lines twice. funlen is the budget we keep; these
    # measure the same thing with numbers nobody can act on.
    - cyclop
    - gocognit
    - gocyclo
    - maintidx
    - nestif
    # Taste that fights the code's own: short names in short scopes, blank lines
    # where a thought ends, `if err := f(); err != nil`, long lines where a
    # sentence or a signature is long.
    - lll
    - nlreturn
    - noinlineerr
    - varnamelen
    - wsl_v5
    - funcorder
    - decorder
    - grouper
    # Named results are the doc of a signature with two values of one type, and
    # nakedret already forbids returning through them silently.
    - nonamedreturns
    # A number is explained by the line it stands on or by a constant's comment;
    # flagging each one makes constants named after their values.
    - mnd
    # `fmt.Errorf` with context is right where nobody branches on it (docs/adr);
    # err113 wants a sentinel for each, wrapcheck a wrap at each package border.
    - err113
    - wrapcheck
    # Zero values are the defaults here; naming every field hides those set.
    - exhaustruct
    - exhaustruct_v5
    # Alike table rows and adapters read better apart than behind a parameter.
    - dupl
    - goconst
    # Constructors return interfaces where a second implementation exists.
    - ireturn
    # Wire names are those of the formats we implement, not of one style.
    - tagliatelle
    - tagalign
    # Tests of unexported rules stand beside them, in their package.
    - testpackage
    # Unkeyed `for range` and Sprintf are clear; the gain is not measurable
    # where these fire, and hot paths have benchmarks.
    - perfsprint
    - prealloc
    # Two values that may both be absent are documented as (x, bool, error);
    # where a pointer is, "nil, nil" is stated in its comment.
    - nilnil
    # Both receivers stand on purpose on types with UnmarshalJSON.
    - recvcheck
    # Which fields are embedded, and where a reader meets them, is the type's own.
    - embeddedstructfieldcheck
    # What falls through a switch over an enum is what the code after it says;
    # sealed events are matched by type, and their default is an error.
    - exhaustive
    # A table can only be a variable in Go. That none is ever written to is proved
    # by architecture_test.go, which this one would ask each table to deny.
    - gochecknoglobals
    # go vet finds printf wrappers whatever they are called.
    - goprintffuncname
    # Headers are spelled as their forge's documents spell them; Get and Set fold.
    - canonicalheader
    # It follows a missing context through calls; forbidigo below says it where the
    # context is made up.
    - contextcheck
    # Full sentences are asked for in review; these two also fire on lists and
    # on examples.
    - godot
    - godox
    # Superseded by depguard's rules below or about libraries we do not use.
    - gomodguard
    - gomodguard_v2
    - wsl
    - ginkgolinter
    - testifylint
    - protogetter
    - spancheck
    - promlinter
    - zerologlint
    - arangolint
    - clickhouselint
    - gosmopolitan
    - goheader
    - importas
    # Not every test may run in parallel (process-wide state, one terraform at a
    # time); tparallel still finds those that mix.
    - paralleltest

  settings:
    funlen:
      lines: 100
      statements: -1
      ignore-comments: true
    nakedret:
      max-func-lines: 10
    interfacebloat:
      max: 8
    exhaustive:
      default-signifies-exhaustive: true
    errcheck:
      exclude-functions:
        # These never fail, by their own documentation.
        - (*strings.Builder).WriteString
        - (*strings.Builder).WriteByte
        - (*strings.Builder).WriteRune
        - (*bytes.Buffer).WriteString
        - (*bytes.Buffer).WriteByte
        - (*bytes.Buffer).Write
        - (hash.Hash).Write
        # A terminal or client that went away is no failure of ours.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        # Cleaning up after the result is known; what stays is swept at the start.
        - os.RemoveAll
        # What was read is in hand; closing it can lose nothing.
        - (io.ReadCloser).Close
        - (io/fs.File).Close
        - (*os.Root).Close
        - (net.Listener).Close
    gosec:
      excludes:
        # Running git, terraform and walls with arguments of our own is the job.
        - G204
        # Paths come from the state directory or a checkout that is walled in;
        # traversal is tested where names enter (engine/drivers/declare).
        - G304
        - G703
        # errcheck says it, with the exceptions above.
        - G104
    godoclint:
      enable: [require-doc] # of what is exported
    dupword:
      ignore: [plan] # the verb and what it does, in one line of help
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF1008] # as by default; naming the embedded field can help
    modernize:
      disable: [embedlit] # likewise
    thelper:
      tb: {name: false, first: false}
    govet:
      enable-all: true
      disable:
        # Order fields for readers; none of these types is made by the million.
        - fieldalignment
        # `err` in an inner scope is the idiom here.
        - shadow
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: error-return
        - name: error-naming
        - name: error-strings
        - name: package-comments
        - name: increment-decrement
        - name: indent-error-flow
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: time-naming
        - name: unexported-return
        - name: unreachable-code
        - name: unused-parameter
        - name: var-declaration
        - name: var-naming
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^panic$
          msg: return an error; only a Must function may panic
        - pattern: ^print(ln)?$
          msg: leftover of a debugging session
        - pattern: ^fmt\.Print(f|ln)?$
          msg: a library prints nothing; write to the io.Writer or logger it is given
        - pattern: ^time\.(Now|Since|Until|After|AfterFunc|Tick|NewTimer|NewTicker|Sleep)$
          msg: engine takes times as arguments
        - pattern: ^context\.(Background|TODO)$
          msg: take the caller's context; what must outlive it uses context.WithoutCancel
        - pattern: ^os\.(Exit|Getenv|LookupEnv|Environ)$
          msg: only a program reads the environment and exits; a library is told and returns
    depguard:
      rules:
        # The directions of docs/ARCHITECTURE.md; architecture_test.go proves the
        # same over the whole tree, this shows it in the editor.
        engine:
          files: ["**/engine/**/*.go", "!**/engine/drivers/**", "!$test"]
          list-mode: strict
          allow: [$gostd, golang.org/x/text, golang.org/x/mod/semver, github.com/chant-bot/chant/engine, github.com/chant-bot/chant/internal]
          deny: &impure
            - {pkg: os, desc: engine does no I/O}
            - {pkg: net$, desc: engine does no I/O}
            - {pkg: net/http, desc: engine does no I/O}
            - {pkg: net/rpc, desc: engine does no I/O}
            - {pkg: io/fs, desc: engine does no I/O}
            - {pkg: io/ioutil, desc: engine does no I/O}
            - {pkg: path/filepath, desc: "engine speaks slash-separated paths: package path"}
            - {pkg: syscall, desc: engine does no I/O}
            - {pkg: unsafe, desc: engine is plain Go}
            - {pkg: database/sql, desc: engine does no I/O}
            - {pkg: log, desc: engine returns what is to be said}
            - {pkg: math/rand, desc: ids and tokens come in as arguments}
            - {pkg: crypto/rand, desc: ids and tokens come in as arguments}
            - {pkg: github.com/chant-bot/chant/engine/drivers, desc: decisions do not reach for tools}
        drivers:
          files: ["**/engine/drivers/**/*.go"]
          deny: &packages
            - {pkg: github.com/chant-bot/chant/app, desc: only cmd imports app}
            - {pkg: github.com/chant-bot/chant/webhooks, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/forges, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/comments, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/sql, desc: these five groups of packages do not import one another}
        webhooks:
          files: ["**/webhooks/**/*.go"]
          list-mode: lax
          allow: [github.com/chant-bot/chant/engine/drivers/testenv]
          deny:
            - {pkg: github.com/chant-bot/chant/app, desc: only cmd imports app}
            - {pkg: github.com/chant-bot/chant/forges, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/comments, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/sql, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/engine/drivers, desc: these five groups of packages do not import one another}
        forges:
          files: ["**/forges/**/*.go"]
          list-mode: lax
          allow: [github.com/chant-bot/chant/engine/drivers/testenv]
          deny:
            - {pkg: github.com/chant-bot/chant/app, desc: only cmd imports app}
            - {pkg: github.com/chant-bot/chant/webhooks, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/comments, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/sql, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/engine/drivers, desc: these five groups of packages do not import one another}
        comments:
          files: ["**/comments/**/*.go"]
          deny:
            - {pkg: github.com/chant-bot/chant/app, desc: only cmd imports app}
            - {pkg: github.com/chant-bot/chant/webhooks, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/forges, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/sql, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/engine/drivers, desc: these five groups of packages do not import one another}
        sql:
          files: ["**/sql/**/*.go"]
          list-mode: lax
          allow: [github.com/chant-bot/chant/engine/drivers/testenv]
          deny:
            - {pkg: github.com/chant-bot/chant/app, desc: only cmd imports app}
            - {pkg: github.com/chant-bot/chant/webhooks, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/forges, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/comments, desc: these five groups of packages do not import one another}
            - {pkg: github.com/chant-bot/chant/engine/drivers, desc: these five groups of packages do not import one another}
        sdks:
          files: ["**/*.go", "!**/forges/github/**", "!**/forges/gitlab/**", "!**/forges/forgejo/**"]
          deny:
            - {pkg: github.com/google/go-github, desc: SDKs stay in forges/<kind>}
            - {pkg: github.com/bradleyfalzon/ghinstallation, desc: SDKs stay in forges/<kind>}
            - {pkg: gitlab.com/gitlab-org/api, desc: SDKs stay in forges/<kind>}
            - {pkg: code.gitea.io/sdk, desc: SDKs stay in forges/<kind>}
            - {pkg: codeberg.org/mvdkleijn/forgejo-sdk, desc: SDKs stay in forges/<kind>}
        shell:
          files: ["**/*.go", "!**/cmd/**", "!**/app/**"]
          deny:
            - {pkg: github.com/chant-bot/chant/app, desc: only cmd imports app}

  exclusions:
    generated: lax
    warn-unused: true
    paths:
      - sql/db # written by sqlc
    rules:
      # A test stops at the first thing that is wrong and owns what it opens.
      - path: _test\.go$
        linters: [funlen, errcheck, forcetypeassert, gosec, noctx, bodyclose, unparam, errchkjson, musttag, containedctx, sqlclosecheck, unqueryvet, inamedparam, dupword, misspell]
      - path: _test\.go$
        linters: [forbidigo]
      # Packages that only tests and the demo use stop in the same way.
      - path: (gittest|forgetest|sqltest|hooktest|testenv)/
        linters: [gosec, forcetypeassert, noctx, errchkjson, musttag]
      # It is the main of tests, and tells them of its server by their environment.
      - path: ^(sql/sqltest|engine/drivers/testenv)/
        linters: [forbidigo]
        text: (take the caller's context|only a program reads)
      # The body of a test over both databases is no helper.
      - path: ^(sql|app/internal/server/jobs)/.*_test\.go$
        linters: [thelper]
      # Clocks are fine outside engine's decisions, drivers included.
      - path-except: ^engine/
        linters: [forbidigo]
        text: engine takes times as arguments
      - path: ^engine/drivers/
        linters: [forbidigo]
        text: engine takes times as arguments
      # Programs print and read their environment, and a program starts the first
      # context. The supervisor is one, inside a library for its caller's sake.
      - path: ^(cmd|app/cli|app/config|app/demo)/
        linters: [forbidigo]
        text: (a library prints nothing|only a program reads)
      - path: ^(cmd/|engine/drivers/exec/(supervisor_main|launcher_linux)\.go)
        linters: [forbidigo]
        text: (take the caller's context|only a program reads)
      # The proxy starts its provider inside the sandbox. The taint analysis reports that only in some runs,
      # so a nolint would be unused in others.
      - path: ^engine/drivers/terraform/internal/proxy/
        linters: [gosec]
        text: G702
      # cipher.NewGCMWithRandomNonce draws the nonce itself, and requires the argument to be nil.
      - path: ^(engine/drivers/tfscan/cache|engine/drivers/sealed/sealed)\.go$
        linters: [gosec]
        text: G407
      # The analysis misses the check for an empty path at the top of withField.
      - path: ^app/internal/kinds/arm/live\.go$
        linters: [gosec]
        text: G602
      # The demo plays a person at a terminal.
      - path: ^app/demo/
        linters: [noctx, forcetypeassert, musttag]
      # JSON that the bench makes up for itself.
      - path: ^app/internal/dev/bench/
        linters: [musttag]
      # Tests are named after their rule, and these methods after their interface.
      - path: _test\.go$
        linters: [godoclint]
      - linters: [godoclint]
        text: \("(Error|Unwrap|String)"\)
      # Lengths are those of one document, which is bounded when it is read.
      - path: ^engine/digest/
        linters: [gosec]
        text: G115
