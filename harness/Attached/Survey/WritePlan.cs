using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Attached.Survey;

/// <summary>The writes that a run or a load sends to a store that may hold the user's own data.</summary>
/// <param name="Records">The number of new records, without the inserts of a closed loop.</param>
internal sealed record WritePlan(WorkloadSpec Workload, long Records)
{
    private const int PrefixBytes = 11;

    /// <summary>The load that follows the records, or null if there is none.</summary>
    public LoadShape? Shape { get; init; }

    /// <summary>The duration of that load.</summary>
    public long Nanos { get; init; }

    /// <summary>The clients that send as fast as the store responds, in a closed loop or to precondition it.</summary>
    public int FastClients { get; init; }

    /// <summary>The retries of each operation. If their responses come too late, all attempts take effect.</summary>
    public int Retries { get; init; }

    public MeanRecord Record => new(KeyBytes, ValueBytes, IsStable);

    /// <summary>The mean number of new keys for each operation of the load.</summary>
    public double InsertShare => Share(OperationType.Insert) + Share(OperationType.Append);

    /// <summary>The mean number of writes to existing keys for each operation of the load.</summary>
    public double UpdateShare => Workload.HasTransactions
        ? Workload.MaxTransactionSteps / 2.0
        : Enum.GetValues<OperationType>()
            .Where(type => !OperationNames.IsRead(type) && type != OperationType.Insert).Sum(Share);

    private bool IsStable => Workload.Length.Min == Workload.Length.Max && !Workload.HasTransactions
        && Share(OperationType.Delete) == 0;

    private long ValueBytes =>
        ((Workload.Length.Min * (Workload.LengthIsOfRecord ? 1 : Workload.FieldCount)) + Workload.MaxValueBytes) / 2;

    private long KeyBytes => PrefixBytes + (Workload with { KeyPrefix = "" }).CreateKeyFormat().MaxKeyBytes;

    /// <summary>Returns the most updates that the load sends in so much time. A closed loop plans none.</summary>
    public double UpdatesIn(long nanos)
    {
        if (Shape?.Peak is not { } peak)
        {
            return 0;
        }

        // A repeated insert updates its key.
        var perOperation = UpdateShare + (Retries * (UpdateShare + InsertShare));
        return perOperation * Math.Min(peak * (nanos / 1e9), Shape.OperationsIn(Nanos));
    }

    /// <summary>Returns the mean space that one operation of the load uses up.</summary>
    public double BytesPerOperation(SpaceCost cost) => (InsertShare * cost.Insert) + (UpdateShare * cost.Update);

    /// <summary>Returns true if the store's own speed decides how much of its space is used up.</summary>
    public bool IsOpenEnded(SpaceCost cost) => FastClients > 0 && BytesPerOperation(cost) > 0;

    /// <summary>Says how much will be written, and where.</summary>
    /// <param name="cost">The cost of the operations, or null if it is unknown.</param>
    public string Describe(string place, SpaceCost? cost)
    {
        if (Workload.HasTransactions)
        {
            return $"will write short lists, more the longer it runs, to {place}";
        }

        var more = Shape is { IsPaced: false } && InsertShare > 0 ? ", and as many inserts as the store accepts," : "";
        var text = Records == 0 && more.Length == 0
            ? $"will add no records to {place}"
            : $"will write {Units.Count(Records, "record")} (about {Units.Bytes((double)Records * Record.Bytes)}){more} to {place}";
        if (Shape is null || cost is null || UpdateShare * cost.Update == 0)
        {
            return text;
        }

        var updates = UpdatesIn(Nanos);
        var worstCase = Retries > 0 ? " if all retries take effect" : "";
        var amount = Shape is { IsPaced: false }
            ? $"each update takes about {Units.Bytes(cost.Update)}"
            : $"{Units.Count((long)updates, "update")} take about {Units.Bytes(updates * cost.Update)}{worstCase}";
        return $"{text}; {amount}, until the store discards old revisions or logs";
    }

    private double Share(OperationType type) => Workload.Weights[(int)type] / Workload.Weights.Sum();
}
