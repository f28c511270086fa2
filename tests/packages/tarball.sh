# shellcheck shell=bash
# The tarball, with a database that the operator provides: tests/packages/sandbox bash "$PWD/tests/packages/tarball.sh"
# shellcheck source=tests/packages/lib.sh
source "$(dirname "$0")/lib.sh"

step "packing and unpacking"
package tarball
tar -C /usr/local --strip-components=1 -xf tertulia-*-glibc*.tar*
has_contents /usr/local share/doc/tertulia tokio aws-lc-sys linkify-it s3s
needed=$(objdump -T /usr/local/bin/tertulia{,ctl,-{node,router,worker,server}} | grep -o 'GLIBC_[0-9.]*' | sort -V | tail -n 1)
compgen -G "tertulia-*-glibc${needed#GLIBC_}.tar*"
prints /usr/local/bin/%p grep ExecStart /usr/local/lib/systemd/system/tertulia-server@.service

step "a database that refuses the password is reported"
start_postgres
mkdir /etc/tertulia
echo "TERTULIA__STORES__1__DSN=\"postgresql://app:wrong@127.0.0.1/app\"" >/etc/tertulia/tertulia.env
refuses "password authentication failed" tertulia-setup

step "with the right one, people chat"
echo "TERTULIA__STORES__1__DSN=$DSN" >/etc/tertulia/tertulia.env
openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out app.key.pem
openssl pkey -in app.key.pem -pubout -out app.pub.pem
tertulia-setup --public-key-file app.pub.pem "${CLAIMS[@]}"
equal main "$(pg_lsclusters --no-header | awk '{ print $2 }')"
equal 2 "$(chat app.key.pem)"
step "done"
