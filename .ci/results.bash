# Sourced by run: what the result files (.trx) of `dotnet test` say.
# shellcheck shell=bash

# Sums one attribute of the <Counters .../> elements of a directory's results.
count_cases() {
  cat "$1"/*.trx 2>/dev/null | grep -o '<Counters [^>]*>' | grep -o " $2=\"[0-9]*\"" | grep -o '[0-9]*' | awk '{ n += $1 } END { print n + 0 }'
}

# The methods with a case whose result has a line that matches, as lines ASSEMBLY<tab>CLASS.METHOD. Results come before definitions in
# such a file.
methods_with() {
  cat "$1"/*.trx 2>/dev/null | awk -v pattern="$2" '
    function value(name,   text) { text = $0; if (!sub(".* " name "=\"", "", text)) return ""; sub(/".*/, "", text); return text }
    /<UnitTestResult / { result = value("testId") }
    $0 ~ pattern { matched[result] = 1 }
    /<UnitTest / { id = value("id") }
    /<TestMethod / && id in matched { print value("codeBase") "\t" value("className") "." value("name") }' | sort -u
}

failed_methods() { methods_with "$1" '<UnitTestResult .*outcome="(Failed|Error|Timeout|Aborted)"'; }

# Those of which a case was left to a higher effort, as lines PROJECT<tab>CLASS.METHOD.
heavy_methods() { methods_with "$1" '<Message>runs only with LOGBROKER_TEST_EFFORT' | sed -E 's|^.*/([^/]+)\.dll\t|\1\t|'; }

# The failed cases with message and trace.
tell_failures() {
  cat "$1"/*.trx 2>/dev/null | awk '
    /<UnitTestResult / { failed = / outcome="(Failed|Error|Timeout|Aborted)"/; name = $0; sub(/.* testName="/, "", name); sub(/".*/, "", name) }
    failed && /<ErrorInfo>/ { printf "\nFAILED: %s\n", name; told = 1; lines = 0 }
    /<\/ErrorInfo>/ { told = 0 }
    told && lines++ < 30 { gsub(/<[^>]*>/, ""); print substr($0, 1, 500) }' \
    | sed 's/&lt;/</g; s/&gt;/>/g; s/&quot;/"/g; s/&#xD;//g; s/&amp;/\&/g'
}

# Runs each method that failed once more, alone. One that passes now is listed as unsteady and forgiven; prints how many failed again.
failed_again() {
  local assembly method again=0
  while IFS=$'\t' read -r assembly method; do
    if within 600 "${assembly%.dll}" -method "$method" > "$1/again.log" 2>&1; then
      printf 'flaky: %s\n' "$method" | tee -a "$unsteady" >&2
    else
      again=$((again + 1))
      printf '\nFAILED AGAIN, alone: %s\n' "$method" >&2
      tail -n 40 "$1/again.log" >&2
    fi
  done < <(failed_methods "$1")
  echo "$again"
}
