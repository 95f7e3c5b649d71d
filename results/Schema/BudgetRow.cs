using CsvHelper;

namespace Testbed.Results;

/// <summary>
/// A row of <c>budget.csv</c>: how many more arbitrary nodes may fail at a point in time. A value of -1 means that too
/// many have already failed.
/// </summary>
[CsvRecord]
public sealed partial record BudgetRow(
    [CsvColumn("t_ns")] long TNs,
    [CsvColumn("nodes_until_outage")] int NodesUntilOutage,
    [CsvColumn("nodes_until_loss")] int NodesUntilLoss);
