# shellcheck shell=bash
# The commands of docs/start/moving-in.md as they stand. --full keeps the package's 256 slots, for the stopwatch.
#
#   tests/packages/sandbox --deb bash "$PWD/tests/packages/moving_in.sh" [--full]
# shellcheck source=tests/packages/lib.sh
source "$(dirname "$0")/lib.sh"
if [[ ${1:-} == --full ]]; then unset TERTULIA__CLUSTER__SLOTS; fi

# blocks LANGUAGE: the page's code blocks in that language, except those that it marks as not run.
blocks() {
    awk -v fence="\`\`\`$1" '/^```/ { inside = $0 == fence && above !~ /^<!-- not run/; next } inside; { above = $0 }' \
        "$CHECKOUT/docs/start/moving-in.md"
}

step "what the team has: a secret, a token of its own making, and a Socket.IO client"
JWT_SECRET_KEY=$(openssl rand -hex 32)
TOKEN=$(node - "$JWT_SECRET_KEY" <<'END'
const { createHmac, randomUUID } = require('node:crypto');
const encode = (part) => Buffer.from(JSON.stringify(part)).toString('base64url');
const now = Math.floor(Date.now() / 1000);
const claims = { fresh: false, iat: now, jti: randomUUID(), type: 'access', sub: '42', nbf: now, exp: now + 900 };
const signed = `${encode({ alg: 'HS256', typ: 'JWT' })}.${encode(claims)}`;
console.log(`${signed}.${createHmac('sha256', process.argv[2]).update(signed).digest('base64url')}`);
END
)
export JWT_SECRET_KEY TOKEN
blocks js >app.mjs
ln -s "$CHECKOUT/target/socketio-clients/node_modules" node_modules

step "the walk"
blocks sh >walk.sh
started=$SECONDS
bash -euo pipefail walk.sh | tee walk.log
echo "from the installation to the first message: $((SECONDS - started)) s"
equal "$(blocks text | sed "\$s/^[0-9]*/$(date -u +%Y)/")" "$(tail -n 2 walk.log)"
tertuliactl verify
step "done"
