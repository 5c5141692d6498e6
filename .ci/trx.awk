# Prints the test cases of result files (.trx) as lines of: PROGRAM, CLASS, METHOD, OUTCOME, SECONDS, NAME, MESSAGE, with tabs between them.
# OUTCOME is passed, skipped or failed. MESSAGE is the reason of a skip, or all that a failed case wrote, on one line.
function attribute(name,   text) {
  text = $0
  if (!sub(".* " name "=\"", "", text)) return ""
  sub(/".*/, "", text)
  return text
}

function plain(text) {
  gsub(/<[^>]*>|&#xD;|\r/, "", text)
  gsub(/[ \t]+/, " ", text)
  gsub(/&lt;/, "<", text)
  gsub(/&gt;/, ">", text)
  gsub(/&quot;/, "\"", text)
  gsub(/&amp;/, "\\&", text)
  sub(/^ /, "", text)
  return text
}

/<UnitTestResult / {
  test[++cases] = FILENAME attribute("testId")
  name[cases] = plain(attribute("testName"))
  outcome[cases] = attribute("outcome") == "Passed" ? "passed" : attribute("outcome") == "NotExecuted" ? "skipped" : "failed"
  split(attribute("duration"), time, ":")
  seconds[cases] = time[1] * 3600 + time[2] * 60 + time[3]
  keepsText = outcome[cases] != "passed" && !/\/>\r?$/
  next
}
/<\/UnitTestResult>/ { keepsText = 0 }
keepsText && plain($0) != "" { message[cases] = message[cases] (message[cases] == "" ? "" : " | ") plain($0) }

/<UnitTest / { id = FILENAME attribute("id") }
/<TestMethod / { method[id] = attribute("codeBase") "\t" attribute("className") "\t" attribute("name") }

END {
  for (i = 1; i <= cases; i++) printf "%s\t%s\t%.3f\t%s\t%s\n", method[test[i]], outcome[i], seconds[i], name[i], message[i]
}
