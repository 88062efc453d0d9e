package giteatest

// appINI takes the directory and the port. Immediate queues do their work in the request that
// causes it, so a test need not wait for a branch to be known or a webhook to be sent. The other
// queues must not be immediate: Gitea fills some while it holds a lock that their work needs.
// A channel queue can list an item as queued after it was taken, and the check for conflicts then never ends.
const appINI = `WORK_PATH = %[1]s
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = %[2]s
ROOT_URL = http://127.0.0.1:%[2]s/
OFFLINE_MODE = true
DISABLE_SSH = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = WAL
SQLITE_TIMEOUT = 20000
[security]
INSTALL_LOCK = true
PASSWORD_HASH_ALGO = pbkdf2$1$16
[queue]
TYPE = channel
[queue.pr_patch_checker]
TYPE = level
[queue.push_update]
TYPE = immediate
[queue.webhook_sender]
TYPE = immediate
[indexer]
ISSUE_INDEXER_TYPE = db
[git.config]
core.hooksPath = %[1]s/hooks
core.fsync = none
receive.autogc = false
[webhook]
ALLOWED_HOST_LIST = loopback
DELIVER_TIMEOUT = 60
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Error
`

// hook takes the program and the directory. Gitea's own git hooks start it three times for each
// push, which is most of what a push costs. This one leaves out the starts that do nothing.
const hook = `#!/bin/sh
name=${0##*/}
run() { GOGC=off exec '%[1]s' hook --config '%[2]s/app.ini' "$name" "$@"; }
[ "$GITEA_INTERNAL_PUSH" = true ] && exit
case $name in
update) case $1 in refs/pull/*) run "$@" ;; esac ;;
post-receive) refs=$(grep -v ' refs/chant/') || exit 0; echo "$refs" | run ;;
*) run ;;
esac
`
