#!/bin/sh
# This script starts Terragrunt, which runs it again in place of terraform or tofu. Its
# files are beside it.
own=${0%/*}

# An interrupted Terragrunt kills Terraform after 30 seconds, which can lose the state. So
# Terragrunt is stopped instead, and the apply ends by itself, with its own output streams.
launch() {
	"$@" 8>&1 9>&2 &
	child=$!
	trap 'kill -KILL $child 2>/dev/null' INT
	wait $child 2>/dev/null
	code=$?
	[ "$4" = apply ] || exit $code
	while [ -s "$own/pid" ] && [ ! -s "$own/status" ] && kill -0 "$(cat "$own/pid")" 2>/dev/null; do sleep 1; done
	if [ $code = 0 ] && [ "$(cat "$own/status" 2>/dev/null)" != 0 ]; then
		echo 'The apply did not complete. An errors or exclude block made Terragrunt report success.' >&2
		exit 1
	fi
	exit $code
}

case $1 in
--launch) shift && launch "$@" ;;
-version | --version) printf '%s\n' "$CHANT_VERSION" && exit ;;
esac
for last; do :; done
selects=
case "$1 $2" in "workspace select" | "workspace new") selects=$last ;; esac
# The tool refuses to select even the workspace that TF_WORKSPACE names.
[ "$selects" != "${TF_WORKSPACE:-default}" ] || exit 0
cd -P . || exit
here=$PWD
cd -P "$CHANT_TOP" || exit
rel=${here#"${PWD%/}"/}
unit=/${rel}
unit=${unit%%/.terragrunt-cache/*}
cd "$CHANT_TOP/$rel" 2>/dev/null || cd "$here" || exit

if [ "$unit" != "$CHANT_UNIT" ]; then # a dependency
	outputs=$own/upstream$unit/outputs.json
	if [ -f "$outputs" ]; then
		[ "$1" != output ] || exec cat "$outputs"
		exit 0
	fi
	TF_CLI_CONFIG_FILE=$own/cli.tfrc exec "$CHANT_BINARY" "$@"
fi

if [ ! -f "$own/lock" ]; then
	# The first run only prepares the directory. Any exit code would start hooks.
	[ -z "$selects" ] || printf %s "$selects" >"$own/workspace"
	[ "$1" != workspace ] || exit 0
	if [ ! -f "$own/call" ]; then
		env -0 >"$own/env" && printf '%s\0' "$rel" "$@" >"$own/call" || exit
		[ -z "$CHANT_FIND_WORKSPACE" ] || exit 0
	fi
	kill -KILL "$PPID"
	exit 1
fi

# The hook may ignore the error, so later commands fail too.
[ -z "$selects" ] || printf 'Error: A hook selects the workspace "%s". Set it as "workspace" of the root in chant.config.\n' "$selects" >"$own/refusal"
[ ! -f "$own/refusal" ] || { cat "$own/refusal" >&2; exit 1; }

case $1 in
init) exit 0 ;; # chant has run it
plan | apply) # Terragrunt has copied the committed lock file over the working one
	rm -f .terraform.lock.hcl
	[ ! -s "$own/lock" ] || cp "$own/lock" .terraform.lock.hcl || exit
	;;
esac
[ "$1" = apply ] || exec "$CHANT_BINARY" "$@"
# For a saved plan, Terragrunt drops -var and -var-file, but not a value that is a separate argument.
previous=
for arg; do
	shift
	case $previous in
	"" | -lock-timeout | -parallelism | -var | -var-file | -target | -exclude | -replace | -backup | -state | -state-out) set -- "$@" "$arg" ;;
	*) case $arg in -* | */saved.tfplan) set -- "$@" "$arg" ;; esac ;;
	esac
	previous=$arg
done
trap : INT
echo $$ >"$own/pid"
"$CHANT_BINARY" "$@" >&8 2>&9 8>&- 9>&-
code=$?
echo $code >"$own/status"
exit $code
