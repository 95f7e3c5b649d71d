# A table of docs/STUDY.md from a sweep.csv; see study.sh. A second file adds the ratios of its candidate as "coding".
# The variable "metrics" names the rows: NAME=KEY, with commas between. The first side is given as measured, the others
# as ratios to it.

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
  if (x == "") return ""
  x += 0
  if (key ~ /_us/) return x < 999.5 ? three(x) " us" : x < 999500 ? three(x / 1e3) " ms" : three(x / 1e6) " s"
  return key ~ /bytes/ ? three(x / 1e3) " kB" : three(x) "x"
}

{ sub(/\r$/, ""); read_line() }
FNR == 1 { files++; next }
files == 2 && field["side"] == "baseline" { next }
{
  # One side under two options: the first option's values take the place of sides.
  alone = field["option_2"] != ""
  side = files == 2 ? "coding" : alone ? field["value_1"] : field["label"]
  place = alone ? field["value_2"] : field["value_1"]
  add("sides", side); add("places", place)
  if (files == 1) {
    option = alone ? field["option_2"] : field["option_1"]
    verdict = field["verdict"] (tolower(field["disturbed"]) == "true" ? " but disturbed" : "")
    if (!(field["run"] in seen)) { seen[field["run"]]; add("verdicts", verdict); runs[verdict]++ }
  }

  at = field["metric"] SUBSEP place SUBSEP side
  text[at] = field["ratio"] == "" ? amount(field["metric"], field["median"]) : three(field["ratio"] + 0)
  if (field["ratio_low"] != "") {
    low = three(field["ratio_low"] + 0); high = three(field["ratio_high"] + 0)
    if (field["ratio_low"] + 0 > 1 || field["ratio_high"] + 0 < 1) text[at] = "**" text[at] "**"
    if (low != high) text[at] = text[at] " (" low "–" high ")"
  }
}

END {
  line = "||" (option == "" ? "" : option "|"); rule = "|---|" (option == "" ? "" : "--:|")
  for (s = 1; s <= size["sides"]; s++) { line = line items["sides", s] "|"; rule = rule "--:|" }
  print line "\n" rule
  count = split(metrics, named, ",")
  for (m = 1; m <= count; m++) {
    split(named[m], metric, "="); name = metric[1]
    for (p = 1; p <= size["places"]; p++) {
      cells = ""
      for (s = 1; s <= size["sides"]; s++) cells = cells text[metric[2], items["places", p], items["sides", s]] "|"
      if (cells ~ /^\|*$/) continue
      print "|" name "|" (option == "" ? "" : items["places", p] "|") cells
      name = ""
    }
  }

  line = ""
  for (v = 1; v <= size["verdicts"]; v++) line = line (v > 1 ? ", " : "") runs[items["verdicts", v]] " " items["verdicts", v]
  print "\nRuns: " line "."
}
