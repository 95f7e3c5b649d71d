# A table of docs/STUDY.md from a sweep.csv; see study.sh. A second file adds the ratios of its candidate as "coding".
# The variable "metrics" names the rows: NAME=KEY, with blanks between. No cell holds a blank, since words are counted.

# Fills "field" by the names of the columns. Quoted fields hold commas, but no quotes.
function read_line(    parts, count, i, line) {
  count = split($0, parts, "\"")
  for (i = 1; i <= count; i++) {
    if (i % 2) gsub(/,/, "\t", parts[i])
    line = line parts[i]
  }
  count = split(line, parts, "\t")
  for (i = 1; i <= count; i++) if (FNR == 1) column[i] = parts[i]; else field[column[i]] = parts[i]
}

function add(list, item) {
  if (!((list, item) in known)) { known[list, item]; items[list, ++size[list]] = item }
}

function three(x) { return sprintf(x >= 99.95 ? "%.0f" : x >= 9.995 ? "%.1f" : x >= 0.1 ? "%.2f" : "%.3f", x) }

function amount(key, x) {
  if (x == "") return "-"
  x += 0
  if (key ~ /_us/) return x < 999.5 ? three(x) "us" : x < 999500 ? three(x / 1e3) "ms" : three(x / 1e6) "s"
  return key ~ /bytes/ ? three(x / 1e3) "kB" : three(x) "x"
}

function put(text) {
  cell[rows, ++columns] = text
  if (length(text) > width[columns]) width[columns] = length(text)
}

{ read_line() }
FNR == 1 { files++; next }
files == 2 && field["side"] == "baseline" { next }
{
  side = files == 2 ? "coding" : field["option_2"] == "strategy" ? "median" : field["label"]
  place = (field["value_2"] == "" ? "" : field["value_2"] ",") field["value_1"]
  gsub(/ /, "", side); gsub(/ /, "", place)
  add("sides", side); add("places", place)
  if (files == 1) {
    option = field["option_1"]
    verdict = field["verdict"] (tolower(field["disturbed"]) == "true" ? " (disturbed)" : "")
    if (!(field["run"] in seen)) { seen[field["run"]]; add("verdicts", verdict); runs[verdict]++ }
  }

  at = field["metric"] SUBSEP place SUBSEP side
  text[at] = files == 2 ? "" : amount(field["metric"], field["median"])
  if (field["ratio"] != "") text[at] = text[at] (files == 2 ? "" : "=") three(field["ratio"] + 0) "x"
  if (field["ratio_low"] != "") {
    text[at] = text[at] "[" three(field["ratio_low"] + 0) "-" three(field["ratio_high"] + 0) "]"
    sign[at] = field["ratio_low"] + 0 > 1 ? 1 : field["ratio_high"] + 0 < 1 ? -1 : 0
  }
}

END {
  rows = 1; columns = 0
  put(""); put(option)
  for (s = 1; s <= size["sides"]; s++) put(items["sides", s])
  count = split(metrics, named, " ")
  for (m = 1; m <= count; m++) {
    split(named[m], metric, "="); split("", last); split("", last_place)
    for (p = 1; p <= size["places"]; p++) {
      rows++; columns = 0; place = items["places", p]
      put(p == 1 ? metric[1] : ""); put(place)
      for (s = 1; s <= size["sides"]; s++) {
        at = metric[2] SUBSEP place SUBSEP items["sides", s]
        put(text[at] == "" ? "-" : text[at])
        if (!sign[at] || option != "value-size") continue
        if (last[s] == -sign[at]) crossovers = crossovers "\n      " metric[1] ":" items["sides", s] ":" last_place[s] ".." place
        last[s] = sign[at]; last_place[s] = place
      }
    }
  }

  for (r = 1; r <= rows; r++) {
    line = "  "
    for (c = 1; c <= columns; c++) if (width[c]) line = line sprintf("  %-" width[c] "s", cell[r, c])
    sub(/ +$/, "", line); print line
  }

  line = ""
  for (v = 1; v <= size["verdicts"]; v++) line = line (v > 1 ? "; " : "") runs[items["verdicts", v]] " " items["verdicts", v]
  print "\n    runs: " line (crossovers == "" ? "" : "\n    crossovers:" crossovers)
}
