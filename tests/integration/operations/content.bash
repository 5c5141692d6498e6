# Sourced by run.sh: gives a cluster every kind of data, and compares all of it after a procedure.
# shellcheck shell=bash

has_cancelled() { [ "$(logbroker consume payments -q --isolation uncommitted | grep -c cancelled)" -eq 100 ]; }

abort_a_transaction() {
  local pipe writer
  rm -f transaction && mkfifo transaction
  logbroker produce payments --atomic --transactional-id till < transaction > /dev/null 2>&1 &
  writer=$!
  exec {pipe}> transaction
  seq -f 'cancelled-%g' 100 >&"$pipe"
  eventually "the open transaction has its records" has_cancelled
  logbroker transaction abort till --yes
  exec {pipe}>&-
  ! wait "$writer" || fail "an aborted transaction was committed"
}

# Committed and aborted transactions after a trim, a group, a compacted topic, a queue with finished jobs, and a schema.
populate() {
  logbroker topic create payments -p 1
  seq -f 'paid-%g' 20 | logbroker produce payments --atomic
  abort_a_transaction
  seq -f 'later-%g' 20 | logbroker produce payments
  logbroker topic trim payments --before 3 --yes
  logbroker consume payments --group audit --count 7 > /dev/null
  logbroker topic create prices -p 1 -c cleanup.policy=compact
  printf 'tea=1\nmilk=2\ntea=3\n' | logbroker produce prices -K =
  logbroker topic create jobs -p 1
  seq -f 'job-%g' 9 | logbroker produce jobs
  logbroker queue create jobs
  logbroker queue work jobs --count 4 -- true
  echo '{"type": "string"}' > name.avsc
  logbroker schema register names-value name.avsc
  content > content.expected
  ! grep cancelled content.expected || fail "aborted records are served"
}

# A table's behindMs is no content: on a leader, it is the age of its last contact with a majority.
content() {
  logbroker consume payments -q -f '%o %v' \
    && logbroker group describe audit -o json | grep '"committed"' \
    && logbroker table scan prices -o jsonl | sed 's/,"behindMs":[0-9]*//' \
    && logbroker queue peek jobs -o jsonl | grep -o 'job-[0-9]' \
    && logbroker schema show names-value
}

content_is_unchanged() {
  content > content.found || fail "the content cannot be read after $1"
  diff content.expected content.found || fail "the content differs after $1"
}
