using Testbed.Operations;

namespace Testbed.Tests.Unit.Operations;

/// <summary>Metrics are kept in rows of so many types and outcomes, and files call each by a name.</summary>
public sealed class NameTests
{
    [Fact]
    public void Every_outcome_has_a_number_below_the_count_and_a_name_of_its_own()
    {
        var outcomes = Enum.GetValues<Outcome>();
        string[] names = ["ok", "not-found", "failed", "unknown", "precondition-failed", "corrupt", "shed", "aborted"];
        Assert.Equal(Enumerable.Range(0, OutcomeNames.Count), outcomes.Select(o => (int)o));
        Assert.Equal(names, outcomes.Select(OutcomeNames.Of));
        Assert.Equal(outcomes, names.Select(name => OutcomeNames.Find(name)!.Value));
        Assert.Null(OutcomeNames.Find("fine"));
    }

    [Fact]
    public void Every_type_of_operation_has_a_number_below_the_count_and_a_name_of_its_own()
    {
        var types = Enum.GetValues<OperationType>();
        string[] names =
            ["read", "update", "insert", "scan", "read-modify-write", "delete", "compare-and-set", "append"];
        Assert.Equal(Enumerable.Range(0, OperationNames.Count), types.Select(t => (int)t));
        Assert.Equal(names, types.Select(OperationNames.Of));
        Assert.Equal(types, names.Select(name => OperationNames.Find(name)!.Value));
        Assert.Null(OperationNames.Find("undo"));
        Assert.Equal(["read", "scan"], names.Where(OperationNames.IsRead));
        Assert.Equal(
            ["update", "insert", "read-modify-write", "delete", "compare-and-set", "append"],
            names.Where(OperationNames.IsWrite));
    }
}
